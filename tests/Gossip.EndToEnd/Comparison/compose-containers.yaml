# What a process sees of its container. ComposeProject.cs explains the keys.
- name: variables
  compose: |
    services:
      web:
        <<: *box
        env_file: web.env
        environment: [VERSION={{version}}, "SPACED=a  b", "DOLLAR=$$HOME $$(HOME) $$$$", EMPTY=, UNSET, "FROM_DOT=${DOT}", "OR=${NONE:-x}"]
  files:
    .env: DOT=dot
    web.env: |
      FILE="quoted # text"
      VERSION=overridden
  look:
    web: |
      tr '\0' '\n' </proc/1/environ | sed 's/^HOSTNAME=.*/HOSTNAME/' | sort
      ls -d /var/run/secrets/* /run/secrets/* 2>/dev/null || true

- name: commands
  image: '{"Entrypoint": ["sh", "-c", "serve 80 & trap \"exit 1\" USR1; wait", "--"], "Cmd": ["of", "image"], "WorkingDir": "/www"}'
  compose: |
    services:
      plain: *app
      args: {<<: *box, command: 'one "two {{version}}" $$(three)', working_dir: /new/place}
      entry: {<<: *box, entrypoint: [serve, "81"]}
  look:
    plain: &command tr '\0' '|' </proc/1/cmdline; echo; readlink /proc/1/cwd; pwd
    args: *command
    entry: *command

- name: users
  compose: |
    services:
      number: {<<: *app, user: "1000"}
      unknown: {<<: *box, user: "4242:4343", group_add: ["77"]}
      root: *box
  look:
    number: &user |
      id; echo "HOME=$HOME"; umask
      grep -E '^(Uid|Gid|Cap(Prm|Eff|Bnd))' /proc/1/status
      wget -qO- 127.0.0.1
    unknown: *user
    root: *user

- name: user-names
  image: '{"User": "app"}'
  compose: |
    services:
      image: *app
      named: {<<: *box, user: "app:staff"}
      root: {<<: *box, user: root, group_add: [staff]}
  look: {image: *user, named: *user, root: *user}

- name: privileges
  compose: |
    services:
      locked:
        <<: *app
        read_only: true
        cap_drop: [ALL]
        cap_add: [NET_BIND_SERVICE, KILL]
        security_opt: [no-new-privileges:true]
        sysctls: {net.core.somaxconn: 999}
  look:
    locked: |
      grep -E '^(CapEff|CapBnd|NoNewPrivs|Seccomp):' /proc/1/status
      for file in /new /tmp/new /dev/shm/new /etc/hosts /etc/resolv.conf; do touch $file 2>/dev/null && echo $file is writable; done
      cd /proc/sys/net; grep . core/somaxconn ipv4/ip_unprivileged_port_start ipv4/ping_group_range
  differs:
    'locked: /etc/hosts': '`/etc/hosts` stays writable with `read_only`'

- name: limits
  compose: |
    services:
      web: {<<: *app, mem_limit: 64m, cpus: 0.5, pids_limit: 200, ulimits: {nofile: {soft: 1000, hard: 2000}, nproc: 3000, core: 0}}
  look:
    web: |
      grep -E 'open files|processes|core file' /proc/1/limits
      cd /sys/fs/cgroup
      cat memory.max cpu.max memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us 2>/dev/null || true

- name: init
  compose: |
    services:
      web: {<<: *app, init: true}
  look:
    web: |
      tr '\0' ' ' </proc/1/cmdline; echo

- name: devices
  compose: |
    services:
      web: {<<: *app, devices: ["/dev/zero:/dev/sensor", /dev/net/tun]}
  look:
    web: |
      stat -c '%n %F %t:%T' /dev/sensor /dev/net/tun
      head -c 3 /dev/sensor | xxd -p
      true </dev/net/tun
      ls /dev
  differs:
    'web: termination-log': /dev/termination-log

- name: host-names
  compose: |
    services:
      mail: {<<: *app, hostname: mail.example.com}
      split: {<<: *box, hostname: www, domainname: example.org, extra_hosts: ["db.example.org:192.0.2.77"]}
      plain: *box
  look:
    mail: &host hostname; hostname -f; hostname -d; echo $HOSTNAME; cat /etc/hostname
    split: |
      hostname; hostname -f; grep -w db.example.org /etc/hosts
      echo "NIS domain=$(cat /proc/sys/kernel/domainname)"
    plain: |
      test "$(hostname)" = "$HOSTNAME"
      test "$(resolve $HOSTNAME)" = "$(hostname -i)"
      echo "host name=$(hostname | sed 's/^[0-9a-f]\{12\}$/an id/')"
      grep -w localhost /etc/hosts
      timeout 3 wget -qO- mail.example.com
  differs:
    'plain: host name': the host name is the pod's name
    'split: NIS domain': The kernel's NIS domain name stays unset

- name: secrets
  compose: |
    services:
      web:
        <<: *app
        secrets: [password, {source: token, target: /etc/token, mode: 0440}, {source: token, target: own, uid: "1000", gid: "50", mode: 0400}]
        configs: [{source: page, target: /www/page}, inline]
    secrets:
      password: {file: password.txt}
      token: {environment: TOKEN}
    configs:
      page: {file: page.txt}
      inline: {content: "inline {{version}}\n"}
  files: {.env: TOKEN=token, password.txt: "password {{version}}\n", page.txt: "page {{version}}\n"}
  look:
    web: |
      for file in /run/secrets/* /etc/token /www/page /inline; do
        echo "$file $(cat $file)"; stat -Lc 'mode of %n %a' $file; stat -Lc 'owner of %n %u:%g' $file
      done
  differs:
    'web: mode of /run/secrets/password': &mode A secret or config from a file has the mode 0444
    'web: mode of /www/page': *mode
