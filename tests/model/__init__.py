# SPDX-License-Identifier: Apache-2.0
"""The randomized model test of a whole cluster. README.md describes it."""
