#!/bin/sh
# The tables that ./dev bench --peers prints, and those in the manual, have honest ratios.
set -u
exec python3 -B "$(dirname "$0")/../../bench/peers/test_report.py"
