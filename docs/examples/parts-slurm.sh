#!/bin/bash
# Sends one plan from four tasks, and checks the joined run: see docs/scale.md.
# Usage, in a folder that all nodes share: sbatch --wait parts-slurm.sh PLAN [FLAGS OF fwit run]
#SBATCH --job-name=fwit
#SBATCH --nodes=4
#SBATCH --ntasks-per-node=1
#SBATCH --exclusive
set -euo pipefail

run_id="slurm-$SLURM_JOB_ID"
# Enough time for the tasks to start, and for their logins and setups.
start_at=$(($(date +%s) + ${LEAD_TIME_S:-60}))
mkdir "$run_id"

# A part that fails must not end the others before their cleanup. `fwit check` reports it.
# shellcheck disable=SC2016 # Each task expands its own number.
srun --kill-on-bad-exit=0 --wait=0 --output="$run_id-%t.out" \
    sh -c 'exec fwit run "$@" -o "$0/$SLURM_PROCID.fwit.json"' "$run_id" \
    "$@" --part auto --start-at "$start_at" --run-id "$run_id" || true

fwit check "$run_id"
