# SPDX-License-Identifier: Apache-2.0
"""`python -m qdrantd` is equivalent to the `qdrantd` command."""

from qdrantd.command import main

main()
