#!/usr/bin/env bash
# Runs inside the virtual machine that systemd.sh boots.
set -euxo pipefail
trap 'journalctl --no-pager --lines 60 --unit "flotilla-*"' ERR

property() { systemctl show --value --property "$1" flotilla-broker; }
client() { flotilla "$@" --namesrv 10.0.0.1:9876 --timeout 5m; }

ip address add 10.0.0.1/32 dev lo
bash -e /root/install.sh
# One machine runs one NameServer and a broker group of one.
sed -i -e '/name: broker-[12]/d' -e 's/, 10.0.0.2:9876//' /etc/flotilla/broker.yaml
systemd-analyze verify --man=no /etc/systemd/system/flotilla-*.service

systemctl enable --now flotilla-namesrv flotilla-broker
# An emulated machine may be slow enough for `cluster health` to warn, so wait for the broker's readiness probe instead.
wait_until_ready() {
  until (exec 3<>/dev/tcp/127.0.0.1/10913 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && grep -q '^HTTP/1.. 200' <&3); do
    sleep 5
  done 2>/dev/null
}
wait_until_ready
[ "$(stat --format %U "/proc/$(property MainPID)")" = flotilla ]
grep -q '^Seccomp:.2' "/proc/$(property MainPID)/status"
client topic create orders
client produce orders hello

# systemd restarts a broker that crashed, and the message survives.
systemctl kill --signal KILL flotilla-broker
until [ "$(property NRestarts)" = 1 ]; do sleep 1; done
wait_until_ready
[ "$(client consume orders --group billing --output body)" = hello ]

systemctl stop flotilla-broker
[ "$(property Result) $(property ExecMainStatus)" = 'success 0' ]

# systemd does not restart a broker whose configuration is invalid.
echo 'noSuchKey: 1' >>/etc/flotilla/broker.yaml
systemctl start flotilla-broker
while [ "$(property ActiveState)" = active ]; do sleep 1; done
[ "$(property ActiveState) $(property ExecMainStatus)" = 'failed 2' ]

set +x
echo 'passed: the units start in their sandbox, restart after a crash, stop cleanly and give up on an invalid configuration'
