# Packages the portable tree, with the paths of the Debian packages. build.sh defines the macros chronik_*.
%global _build_name_fmt %%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm
%global _binary_payload w6.gzdio
%global _build_id_links none
%global _buildhost chronik
# The tree is stripped and complete.
%global debug_package %{nil}
%global __os_install_post %{nil}

Name: chronik
Version: %{chronik_version}
Release: 1
Summary: Message broker that speaks the Apache Kafka protocol
License: Apache-2.0
# The bundled libraries are private, so the package neither offers nor requires them.
AutoReqProv: no
Requires: glibc >= %{chronik_glibc}
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
chronik runs as one node or as a cluster, without a JVM or separate
controllers. This package contains the broker, its plugins, chronikctl and a
systemd service, which is not started on installation.

%install
root="%{buildroot}"
mkdir -p "$root/usr" "$root/var/lib/chronik"
cp -r "%{chronik_tree}/bin" "%{chronik_tree}/lib" "%{chronik_tree}/share" "$root/usr"
install -D -m 644 -t "$root/etc/chronik" "%{chronik_source}/packaging/systemd/chronik.toml"
install -D -m 644 -t "$root/usr/lib/systemd/system" "%{chronik_source}/packaging/systemd/chronik.service"
install -D -m 644 -t "$root/usr/share/licenses/chronik" "%{chronik_source}/LICENSE"
cd "$root/usr"
mv share/doc/runtime share/licenses/chronik
mv share/zsh/vendor-completions share/zsh/site-functions
# The SDK and the load generator are in the tarball.
rm -r bin/chronik-*-conformance bin/chronik-plugin-check bin/chronik-bench lib/cmake share/chronik-sdk \
  share/man/man1/chronik-plugin-check.1 share/man/man1/chronik-*-conformance.1

%pre
getent passwd chronik >/dev/null ||
  /usr/sbin/useradd --system --user-group --home-dir /var/lib/chronik --no-create-home --shell /sbin/nologin chronik

# A node that starts before it is configured founds a cluster of its own, and the nodes of a cluster are restarted one at a
# time. Both are left to the operator.
%post
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
if [ "$1" = 1 ]; then
  echo "chronik: review /etc/chronik/chronik.toml, then run: systemctl enable --now chronik"
else
  echo "chronik: a running broker keeps its version until you restart it; see chronikctl cluster safe-to-stop"
fi

%preun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl disable --now chronik.service || true

%files
%dir /etc/chronik
%config(noreplace) /etc/chronik/chronik.toml
/usr/bin/*
/usr/lib/chronik
/usr/lib/systemd/system/chronik.service
/usr/share/bash-completion/completions/*
/usr/share/chronik
/usr/share/fish/vendor_completions.d/*
/usr/share/zsh/site-functions/*
%license /usr/share/licenses/chronik
%doc /usr/share/doc/chronik
%doc /usr/share/man/man?/*
# rpm removes this directory only while it is empty, so the data outlives the package.
%dir %attr(0750, chronik, chronik) /var/lib/chronik
