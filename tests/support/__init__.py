# SPDX-License-Identifier: Apache-2.0
"""Shared code of the end-to-end tests: server processes, clients, random input generators and oracles."""
