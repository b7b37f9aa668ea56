# SPDX-License-Identifier: Apache-2.0
# The presets compile many sources of a module as one translation unit, because most of a unit's time goes into the headers and
# templates that all of them share. Names in unnamed namespaces must therefore differ within a module.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 40)
