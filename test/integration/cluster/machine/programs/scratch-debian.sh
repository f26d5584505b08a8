# For a mount and network namespace of its own. Makes $1/root a Debian with an overlay of this machine's programs, and with no package
# installed. Then runs each line of its input there, a script in Base64, and prints its exit code after an @.
set -eu
mount -t tmpfs none "$1"
cd "$1"
mkdir root upper work
cd root
mkdir -p usr dev tmp run boot/grub mirror etc/apt/apt.conf.d etc/apt/preferences.d etc/ssh/sshd_config.d \
  var/lib/dpkg var/lib/apt/lists/partial var/cache/apt/archives/partial var/cache/debconf var/log/apt
mount -t overlay none -o "lowerdir=/usr,upperdir=$1/upper,workdir=$1/work" usr
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
cp -a /etc/alternatives /etc/passwd /etc/group /etc/debconf.conf etc
touch dev/null var/lib/dpkg/status
mount --bind /dev/null dev/null
echo 'deb [trusted=yes] copy:/mirror ./' >etc/apt/sources.list
echo 'APT::Sandbox::User "root"; Dpkg::Use-Pty "0";' >etc/apt/apt.conf
while read -r script; do
  code=0
  chroot . sh -c "$(echo "$script" | base64 -d)" </dev/null 2>&1 || code=$?
  echo "@$code"
done
