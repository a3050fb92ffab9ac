#!/bin/sh
# Starts a Grid Engine cell in $SGE_ROOT from Debian's packages, with one host of four slots. The daemons detach, so run this in a PID
# namespace. The host name must be localhost.
set -eu
share=/usr/share/gridengine common=$SGE_ROOT/default/common
mkdir -p "$common" "$SGE_ROOT/spooldb" "$SGE_ROOT/qmaster/job_scripts" "$SGE_ROOT/execd"
cd "$SGE_ROOT"
ln -s /var/lib/gridengine/bin /var/lib/gridengine/lib /var/lib/gridengine/util /var/lib/gridengine/utilbin .
echo localhost >"$common/act_qmaster"
sed "s|/var/spool/gridengine|$SGE_ROOT|; s|sgeadmin|none|" $share/default-bootstrap >"$common/bootstrap"
sed -E "s|/var/spool/gridengine|$SGE_ROOT|; s|^(min_[ug]id) .*|\1 0|; s|^mailer .*|mailer /bin/true|; s|^load_report_time .*|load_report_time 00:00:02|" \
	$share/default-configuration >configuration
/usr/lib/gridengine/spoolinit berkeleydb libspoolb "$SGE_ROOT/spooldb" init
/usr/lib/gridengine/spooldefaults configuration configuration
/usr/lib/gridengine/spooldefaults complexes $share/util/resources/centry
/usr/lib/gridengine/spooldefaults usersets $share/util/resources/usersets
/usr/lib/gridengine/spooldefaults managers root

/usr/sbin/sge_qmaster
until qconf -sh >/dev/null 2>&1; do sleep 0.2; done
qconf -as localhost
qconf -ssconf | sed -E 's|^(schedule_interval) .*|\1 0:0:1|' >scheduler
qconf -Msconf scheduler
qconf -Ap $share/util/resources/pe/smp
qconf -sq | sed -E 's|^(qname) .*|\1 all.q|; s|^(hostlist) .*|\1 localhost|; s|^(slots) .*|\1 4|; s|^(pe_list) .*|\1 smp|; s|^(load_thresholds) .*|\1 NONE|' >queue
qconf -Aq queue
/usr/sbin/sge_execd
