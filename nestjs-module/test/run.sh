#!/usr/bin/env bash
# Everything that @interrex/nestjs is tested by; scripts/suites.sh has the list.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
scripts/build.sh
exec scripts/test.sh nest packed runners
