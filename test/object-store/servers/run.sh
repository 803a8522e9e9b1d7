#!/usr/bin/env bash
# Tests the S3 store against SeaweedFS and MinIO. Arguments go to ava.
source "$(dirname "$0")/../../deploy/machine/common.sh"
need_root
need unshare ip

conda_environment s3 seaweedfs minio-server
export FLOTILLA_S3_PROGRAMS=$cache/s3/bin AWS_EC2_METADATA_DISABLED=true

# The network namespace has only a loopback interface, and the process namespace ends every server with the run.
exec unshare --net --pid --mount-proc --fork --kill-child \
  bash -c 'ip link set lo up && node scripts/test.mjs "test/object-store/servers/*.test.ts" "$@"; exit' - "$@"
