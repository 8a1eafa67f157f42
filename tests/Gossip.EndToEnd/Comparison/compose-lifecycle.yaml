# When containers start, stop and are replaced. ComposeProject.cs explains the keys.
- name: second-up
  compose: |
    services:
      same: *box
      changed: *app
      follower: {<<: *box, depends_on: [changed]}
  look: {same: "", changed: echo $VERSION, follower: ""}

- name: same-tag
  image: '{"Env": ["PATH=/bin:/usr/bin", "VERSION={{version}}"]}'
  compose: |
    services:
      web: {<<: *box, ports: ["8020:80"]}
  look: {web: echo $VERSION}
  client: curl -sf 192.0.2.1:8020/cgi-bin/version

- name: start-order
  compose: |
    x-log: &log {<<: *app, volumes: ["log:/log"]}
    services:
      db:
        <<: *log
        command: sh -c 'echo db >>/log/$$VERSION; exec serve 80'
        healthcheck: {test: "wget -qO- 127.0.0.1", interval: 1s}
      migrate:
        <<: *log
        restart: "no"
        command: sh -c 'wget -qO- db >>/log/$$VERSION'
        depends_on: {db: {condition: service_healthy}}
      web:
        <<: *log
        command: sh -c 'echo web >>/log/$$VERSION; exec serve 80'
        depends_on: {migrate: {condition: service_completed_successfully}}
    volumes: {log: }
  look:
    web: wget -qO- 127.0.0.1; xargs </log/$VERSION

- name: image-healthcheck
  image: '{"Healthcheck": {"Test": ["CMD-SHELL", "echo >>/log/$ROLE; test $(wc -l </log/$ROLE) -ge 3"], "Interval": 1000000000, "Retries": 9}}'
  compose: |
    services:
      db: {<<: *box, environment: [ROLE=db], volumes: ["log:/log"]}
      web:
        <<: *app
        command: sh -c 'test $$(wc -l </log/db) -ge 3 && echo healthy >/tmp/db; exec serve 80'
        volumes: ["log:/log"]
        healthcheck: {disable: true}
        depends_on: {db: {condition: service_healthy}}
    volumes: {log: }
  look:
    web: wget -qO- 127.0.0.1; cat /tmp/db || true; ls /log

# Each of the two ups runs an ended service once. When the last one has been restarted twice, the others could have been too.
- name: restart-policies
  unhealthy: true
  compose: |
    x-task: &task {<<: *box, volumes: ["log:/log"], restart: "no"}
    services:
      watcher: {<<: *box, volumes: ["log:/log"]}
      unset: {image: gossip.internal/box:1, volumes: ["log:/log"], command: sh -c 'echo >>/log/unset'}
      never: {<<: *task, command: sh -c 'echo >>/log/never; exit 1'}
      succeeds: {<<: *task, restart: on-failure, command: sh -c 'echo >>/log/succeeds'}
      always: {<<: *task, restart: always, command: sh -c 'echo >>/log/always; test $$(wc -l </log/always) -lt 3 || exec serve 80'}
    volumes: {log: }
  look:
    watcher: |
      cd /log; ls unset never succeeds
      test $(wc -l <always) = 3
      echo "restarted: $(wc -l unset never succeeds | awk '$1 > 2 && $2 != "total" {print $2}' | xargs)"

- name: one-off
  compose: |
    services:
      web: {<<: *app, volumes: ["log:/log"], depends_on: {task: {condition: service_completed_successfully}}}
      task: {<<: *box, restart: "no", volumes: ["log:/log"], command: sh -c 'echo >>/log/runs'}
    volumes: {log: }
  look:
    web: echo "runs=$(wc -l </log/runs)"

- name: stopping
  returns: true
  compose: |
    services:
      web:
        <<: *app
        command: sh -c 'trap "echo $$VERSION stops >>/log/ends; exit" USR2; trap "exit 1" USR1; serve 80 & wait'
        stop_signal: SIGUSR2
        stop_grace_period: 30s
        volumes: ["log:/log"]
    volumes: {log: }
  look:
    web: wget -qO- 127.0.0.1; cat /log/ends 2>/dev/null || true

- name: merged-files
  compose: |
    services:
      web: {<<: *app, extends: {file: base.yaml, service: base}}
      tools: {<<: *box, profiles: [tools], ports: ["8031:80"]}
  files:
    base.yaml: 'services: {base: {environment: [BASE=1, LAST=base], ports: ["8030:80"]}}'
    compose.override.yaml: 'services: {web: {environment: [LAST=override]}}'
  look: {web: echo $VERSION $BASE $LAST}
  client: curl -sf 192.0.2.1:8030; curl -sf 192.0.2.1:8031 || echo closed
