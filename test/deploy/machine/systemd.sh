#!/usr/bin/env bash
# Boots Debian in QEMU without a network, and runs systemd-guest.sh there. QEMU emulates the CPU, so the check needs no KVM.
source "$(dirname "$0")/common.sh"
need_root
need qemu-system-x86_64 mkfs.ext4

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT

debian_root vm-root --variant=apt --include=systemd,systemd-sysv,udev,dbus,iproute2,linux-image-cloud-amd64 bookworm
root=$work/root
cp -a "$cache/vm-root" "$root"

# This is the first installation step of docs/operations/deploy.md. It runs on the host, because it needs the npm registry.
npm pack --silent --pack-destination "$work" >/dev/null
npm install --silent --omit=dev --prefix "$root/opt/flotilla" "$work"/flotilla-*.tgz
# The guest runs the remaining steps as the page lists them.
sed -n '/^ln -s \/opt\/flotilla/,/^```/p' docs/operations/deploy.md | grep -v '^```' >"$root/root/install.sh"
cp "$(dirname "$0")/systemd-guest.sh" "$root/root/check.sh"
cat >"$root/etc/systemd/system/check.service" <<'UNIT'
[Unit]
Wants=dbus.service
After=dbus.service
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
ExecStart=/bin/bash /root/check.sh
StandardOutput=tty
TTYPath=/dev/ttyS0
UNIT
mkfs.ext4 -q -d "$root" "$work/disk.img" 8G

timeout --foreground 40m qemu-system-x86_64 -accel tcg -cpu max -m 2G -nic none -nographic -no-reboot \
  -kernel "$root"/boot/vmlinuz-* -initrd "$root"/boot/initrd.img-* \
  -append 'root=/dev/vda rw console=ttyS0 quiet panic=-1 systemd.unit=check.service' \
  -drive "file=$work/disk.img,format=raw,if=virtio,cache=unsafe" </dev/null | tee "$work/console"
grep -q '^passed: ' "$work/console" || fail 'the check failed in the virtual machine; its console output is above'
