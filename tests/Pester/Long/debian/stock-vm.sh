#!/bin/bash
# Makes a Debian 12 virtual machine with servers as apt installs them, and runs it until it is killed or powered off.
# It has no network except SSH, at a port of 127.0.0.1. Its apt expects a SOCKS proxy, which ssh -R 1080 provides.
# usage: stock-vm.sh FOLDER PORT PACKAGE,... 'SERVER...' [FORWARDED...]
# FOLDER has the key id_ed25519, and gets known_hosts. The FORWARDED ports open at 127.0.2.15.
set -euo pipefail
cd "$1"
port=$2
forwards=hostfwd=tcp:127.0.0.1:$port-:22
for forwarded in "${@:5}"; do forwards+=,hostfwd=tcp:127.0.2.15:$forwarded-:$forwarded; done

if [ ! -e disk ]; then
    # The packages' scripts must not find this machine's servers.
    unshare --mount --pid --ipc --uts --fork --mount-proc mmdebstrap --quiet --mode=root --variant=important \
        --aptopt="$(apt-config dump Acquire | grep Check- || echo '#')" \
        --include="linux-image-cloud-amd64,systemd-sysv,dbus,openssh-server,ca-certificates,locales,$3" \
        --customize-hook="chroot root apt-get -qq install --install-recommends $4" \
        --essential-hook="echo 'en_US.UTF-8 UTF-8' >root/etc/locale.gen; echo LANG=en_US.UTF-8 >root/etc/default/locale" \
        bookworm root </dev/null
    # pg_createcluster chooses another port if this machine uses 5432, as it does for another virtual machine's FORWARDED.
    sed -i 's/^port = [0-9]*/port = 5432/' root/etc/postgresql/*/main/postgresql.conf
    echo n1 >root/etc/hostname
    echo '127.0.0.1 localhost n1' >root/etc/hosts
    echo '/dev/vda / ext4 defaults 0 1' >root/etc/fstab
    printf '%s\n' 'auto eth0' 'iface eth0 inet static' 'address 10.0.2.15/24' 'gateway 10.0.2.2' >root/etc/network/interfaces
    echo 'Acquire::http::Proxy "socks5h://127.0.0.1:1080";' >root/etc/apt/apt.conf.d/proxy
    # The installer's choice "targeted". The upgrade then builds its initrds in a fraction of the time.
    echo MODULES=dep >root/etc/initramfs-tools/conf.d/driver-policy
    : >root/etc/resolv.conf
    install -D -m 600 id_ed25519.pub root/root/.ssh/authorized_keys
    echo "[127.0.0.1]:$port $(cat root/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
    mke2fs -q -t ext4 -d root disk 16G
    rm -rf --one-file-system root
fi

# Without these flags, /dev/kvm may be a software hypervisor (PVM), on which a stock kernel does not boot.
kvm=()
if grep -qwE 'vmx|svm' /proc/cpuinfo; then kvm=(-accel kvm); fi

# Like a boot loader, each boot takes the newest kernel from the disk.
# Without tsc=reliable, an emulated machine reads the HPET for every timestamp, and spends much of its time on that.
# Without norandmaps, QEMU translates the libraries again for every new process.
while true; do
    for file in vmlinuz initrd.img; do
        newest=$(debugfs -R 'ls -p /boot' disk 2>/dev/null | cut -d/ -f6 | grep "^$file-" | sort -V | tail -n 1)
        debugfs -R "dump /boot/$newest $file" disk 2>/dev/null
    done
    qemu-system-x86_64 -M q35 "${kvm[@]}" -accel tcg,thread=multi,tb-size=1024 -cpu Westmere -smp 2 -m 4096 \
        -display none -no-reboot -kernel vmlinuz -initrd initrd.img \
        -append 'root=/dev/vda ro console=ttyS0 net.ifnames=0 mitigations=off tsc=reliable norandmaps' \
        -drive file=disk,format=raw,if=virtio,cache=unsafe -device virtio-rng-pci -serial file:console \
        -nic "user,model=virtio-net-pci,restrict=on,$forwards" </dev/null
    grep -q 'reboot: Restarting system' console || break
done
