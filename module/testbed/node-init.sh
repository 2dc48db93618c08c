#!/bin/sh
# Pid 1 of a testbed node: makes the node's mounts, then runs sshd or becomes systemd. Run by enter-node.sh.
# usage: node-init.sh FOLDER HOSTNAME ADDRESS
set -eu
folder=$1 name=$2 address=$3
systemd=false
[ ! -e "$folder/../systemd" ] || systemd=true
# The mounts below may hide this script's folder: root's modules are installed in /root.
if $systemd; then prepare=$(cat "$(dirname "$0")/prepare-systemd.sh"); fi

mount --make-rprivate /
# Copies of other nodes' namespace mounts would keep those namespaces alive after their removal.
umount --recursive --lazy /run/netns 2>/dev/null || :
hostname "$name"

# Double mounts confuse programs that look for them, as runc does for control groups.
for path in /dev/shm /sys /proc; do
    while umount --recursive --lazy $path 2>/dev/null; do :; done
done
mount -t proc proc /proc
mount -t sysfs sysfs /sys
if [ -e "$folder/../cgroup-v2" ]; then
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
    if $systemd; then
        # From there, systemd manages the node's whole tree.
        mkdir /sys/fs/cgroup/init.scope
        echo 1 >/sys/fs/cgroup/init.scope/cgroup.procs
    else
        echo '+memory +pids +cpu' >/sys/fs/cgroup/cgroup.subtree_control
    fi
else
    mount -t tmpfs -o mode=755 cgroup /sys/fs/cgroup
    while IFS=: read -r number controllers own; do
        case $number in
            0) mkdir /sys/fs/cgroup/unified && mount -t cgroup2 cgroup2 /sys/fs/cgroup/unified ;;
            *) directory=/sys/fs/cgroup/${controllers#name=}
               case $controllers in name=*) controllers=none,$controllers ;; esac
               mkdir "$directory" && mount -t cgroup -o "$controllers" cgroup "$directory" ;;
        esac
    done </proc/self/cgroup
fi
mount -t tmpfs tmpfs /dev/shm

# The node writes to a host's usual paths; the files stay in the node's folder.
# Without redirect_dir, renaming a folder that came from this machine, such as a database in /var/lib/mysql, fails with EXDEV.
for path in etc usr/local var/lib; do
    mkdir -p "$folder/changes/$path" "$folder/work/$path"
    layers=lowerdir=/$path,upperdir=$folder/changes/$path,workdir=$folder/work/$path
    mount -t overlay -o "$layers,redirect_dir=on" overlay "/$path"
done
if $systemd && [ ! -e "$folder/var/log" ]; then
    # Services expect the log folders that their packages made.
    mkdir -p "$folder/var/log"
    find /var/log -mindepth 1 -maxdepth 1 -type d -printf '%m %U %G %f\n' | while read -r mode user group log; do
        install -d -m "$mode" -o "$user" -g "$group" "$folder/var/log/$log"
    done
fi
for path in run root var/log var/lib/vmproxy usr/local/bin etc/vmproxy; do
    mkdir -p "$folder/$path" "/$path"
    mount --bind "$folder/$path" "/$path"
done
echo "$name" >/etc/hostname
# A testbed reaches no name server: without one in this file, lookups fail at once. The nodes know each other's names.
rm -f /etc/resolv.conf /etc/hosts
touch /etc/resolv.conf
cp "$folder/../hosts" /etc/hosts
# Without PAM, sshd refuses keys for a locked account. This edits the node's own copy, and gives root no password.
if grep -qs '^root:!' /etc/shadow; then sed -i 's/^root:![^:]*/root:*/' /etc/shadow; fi
mkdir -p /run/sshd /run/lock
chmod 700 /root
if $systemd; then /bin/sh -c "$prepare" prepare-systemd.sh "$folder"; fi

# Last, as the folder itself may be below it.
mkdir -p "$folder/tmp"
chmod 1777 "$folder/tmp"
mount --bind "$folder/ssh" /etc/ssh
mount --bind "$folder/tmp" /tmp

# By SHLVL, bash takes commands for those of another shell, and does not run this machine's ~/.bashrc for each of them.
# The default, post-quantum key exchange would take most of a connection's CPU time.
cat >/etc/ssh/sshd_config <<CONFIG
ListenAddress $address
HostKey /etc/ssh/ssh_host_ed25519_key
AuthorizedKeysFile /etc/ssh/authorized_keys
PermitRootLogin prohibit-password
PasswordAuthentication no
KexAlgorithms curve25519-sha256
UsePAM no
UseDNS no
MaxStartups 100
MaxSessions 100
SetEnv SHLVL=1
PidFile /run/sshd.pid
Subsystem sftp internal-sftp
CONFIG

if $systemd; then
    # As on a real host. The mounts have been private, so they are shared only within the node.
    mount --make-rshared /
    units=/run/systemd/transient:/etc/systemd/system:/run/systemd/system:/run/systemd/generator:/lib/systemd/system
    exec env -i container=other SYSTEMD_UNIT_PATH=/etc/systemd/system.control:/run/systemd/system.control:$units \
        SYSTEMD_GENERATOR_PATH=/run/testbed/generators SYSTEMD_ENVIRONMENT_GENERATOR_PATH=/run/testbed/none \
        /lib/systemd/systemd --unit=multi-user.target --log-target=journal --show-status=no
fi

# In the background, so that this shell reaps the processes that are left to pid 1.
env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin /usr/sbin/sshd -D -E /run/sshd.log &
wait $!
