#!/usr/bin/env bash
# Builds deploy/Dockerfile with buildah, and passes a message through a broker that runs from the image.
# The build needs no image registry, because it replaces both base images with local equivalents.
source "$(dirname "$0")/common.sh"
need_root
need buildah unshare ip

work=$(mktemp -d)
# A private image store keeps the replacements away from the machine's own images.
buildah() { command buildah --root "$work/store" --runroot "$work/run" --storage-driver overlay "$@"; }
trap 'buildah rm --all >/dev/null; umount "$work/store/overlay" 2>/dev/null || true; rm -rf --one-file-system "$work"' EXIT

# Usage: import_image DIRECTORY TAG BUILDAH_CONFIG_OPTION...
import_image() {
  local container
  container=$(buildah from scratch)
  buildah copy --quiet "$container" "$1" /
  buildah config "${@:3}" "$container"
  buildah commit --quiet --rm --disable-compression "$container" "$2" >/dev/null
}

mapfile -t bases < <(awk '$1 == "FROM" { print $2 }' deploy/Dockerfile)

debian_root build-root --variant=essential trixie
# npm must trust the same certificate authorities as this machine, which may be behind a proxy.
cp "${NODE_EXTRA_CA_CERTS:-/etc/ssl/certs/ca-certificates.crt}" "$cache/build-root/etc/host-ca.crt"
import_image "$cache/build-root" "docker.io/library/${bases[0]}" \
  --env PATH=/usr/local/bin:/usr/bin:/bin --env NODE_EXTRA_CA_CERTS=/etc/host-ca.crt

# Like the distroless image, the runtime base contains only Node.js, its libraries and the user nonroot.
runtime=$work/runtime
mkdir -p "$runtime"/{nodejs/bin,nodejs/lib,etc,proc,dev,tmp}
cp "$cache/node/bin/node" "$runtime/nodejs/bin/"
for library in $(ldd "$cache/node/bin/node" | grep -o '/[^ ]*'); do
  if [[ $library == "$cache"/* ]]; then cp -L "$library" "$runtime/nodejs/lib/"; else cp -L --parents "$library" "$runtime"; fi
done
echo 'nonroot:x:65532:65532::/home/nonroot:/sbin/nologin' >"$runtime/etc/passwd"
import_image "$runtime" "${bases[1]}" --user 65532

buildah build --isolation chroot --pull-never --tag flotilla --file deploy/Dockerfile .

root=$(buildah mount "$(buildah from --pull-never flotilla)")
entrypoint=$(buildah inspect --type image --format '{{range .OCIv1.Config.Entrypoint}}{{.}} {{end}}' flotilla)
user=$(buildah inspect --type image --format '{{.OCIv1.Config.User}}' flotilla)
[ "$user" = 65532 ] || fail "the image runs as user '$user' instead of 65532"
cp -a "$root/var/lib/flotilla" "$work/volume"

# The broker runs in its own network and process namespaces, as the image's user, on a read-only root file system.
unshare --mount --net --pid --fork --kill-child bash -euo pipefail -s "$root" "$work/volume" "$entrypoint" <<'INSIDE'
root=$1 volume=$2 entrypoint=$3
ip link set lo up
mount --bind -o ro "$root" "$root"
mount --bind "$volume" "$root/var/lib/flotilla"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
flotilla="env -i $(command -v setpriv) --no-new-privs $(command -v chroot) --userspec=65532:65532 $root $entrypoint"
client() { $flotilla "$@" --namesrv 127.0.0.1:10911 --timeout 2m </dev/null; }

$flotilla broker start --cluster image --group g0 --name broker-0 --data-dir /var/lib/flotilla \
  --member broker-0=127.0.0.1:10912,127.0.0.1:10911 --set log.level=warn </dev/null &
broker=$!
client cluster health --wait 5m
client topic create orders
client produce orders hello
[ "$(client consume orders --group billing --output body)" = hello ]
kill "$broker"
wait "$broker"
INSIDE
echo 'passed: the image builds, and its broker delivers a message and stops cleanly'
