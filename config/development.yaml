# SPDX-License-Identifier: Apache-2.0
# Read when RUN_MODE is not set. It changes nothing. Put your own settings into config/local.yaml, which overrides it.
