# Names, addresses and ports. The machine is 192.0.2.1, and the client 192.0.2.253. ComposeProject.cs explains the keys.
- name: names
  compose: |
    services:
      caller: {<<: *box, links: ["My_DB:sql"]}
      My_DB: {<<: *app, command: serve 7000, networks: {default: {aliases: [db.local]}}}
      named: {<<: *box, command: serve 7000, container_name: names_box}
  look:
    caller: |
      for name in My_DB my_db sql db.local names-My_DB-1 named names_box; do
        version=$(timeout 3 wget -qO- $name:7000/cgi-bin/version)
        address=$(resolve $name)
        seen=$(udp $address 7000)
        echo "$name $version $(test $seen = $(hostname -i) && echo sees the caller)"
      done
      timeout 3 ping -c1 sql >/dev/null

- name: proxy
  compose: |
    services:
      web: *app
      proxy:
        <<: *box
        command: sh -c 'until at=$$(resolve web | grep .); do sleep 0.1; done; exec nc -ll -p 80 -e nc $$at 80'
        depends_on: [web]
        ports: ["8040:80"]
  look:
    web: ""
    proxy: ""
  client: curl -sf 192.0.2.1:8040/cgi-bin/version

- name: own-name
  compose: |
    services:
      broker:
        <<: *app
        command: sh -c 'httpd -p $$(ping -c1 broker | head -1 | cut -d"(" -f2 | cut -d")" -f1):9092 -h /www; exec serve 80'
      caller: *box
  look:
    broker: test $(resolve broker) = $(hostname -i); wget -qO- broker:9092/cgi-bin/version
    caller: timeout 3 wget -qO- broker:9092/cgi-bin/version

- name: replicas
  compose: |
    services:
      caller: *box
      web: {<<: *app, deploy: {replicas: 2}}
      peer: {<<: *box, deploy: {replicas: 2, endpoint_mode: dnsrr}}
  look:
    caller: |
      timeout 3 wget -qO- web/cgi-bin/version
      echo "addresses of web=$(resolve web | wc -l)"
      echo "addresses of peer=$(resolve peer | wc -l)"
  differs:
    'caller: addresses of web': A name resolves to the service's own address

- name: networks
  compose: |
    services:
      front: {<<: *app, networks: [front]}
      api: {<<: *box, networks: [front, back]}
      db: {<<: *box, networks: [back]}
      alone: {<<: *box, network_mode: none}
    networks: {front: , back: {internal: true}}
  look:
    api: timeout 3 wget -qO- front db; timeout 3 ping -c1 192.0.2.253 >/dev/null
    front: |
      timeout 3 wget -qO- api
      timeout 2 wget -qO- db || echo no way to db
      echo "resolves db=$(timeout 2 resolve db | wc -l)"
    db: |
      timeout 3 wget -qO- api
      timeout 2 wget -qO- front || echo no way to front
      timeout 2 ping -c1 192.0.2.253 >/dev/null || echo no way out
    alone: timeout 2 ping -c1 192.0.2.253 >/dev/null || echo no way out
  differs:
    'front: resolves db': The name of a service on another network of the project resolves

- name: unhealthy
  unhealthy: true
  compose: |
    services:
      caller: *app
      sick: {<<: *box, healthcheck: {test: "false", interval: 1s}}
  look:
    caller: timeout 3 wget -qO- sick

- name: ports
  compose: |
    services:
      web: {<<: *app, ports: ["80:80", "443:80", "8080:80", "8050:80/udp", "8050:80", "192.0.2.1:8051:80", "127.0.0.1:8052:80"]}
      direct: {<<: *app, ports: [{target: 80, published: 8053, mode: host}]}
  look:
    web: timeout 3 wget -qO- 192.0.2.1:8053/cgi-bin/version
  client: |
    for port in 80 443 8080 8050 8051 8053; do seen=$(curl -sf 192.0.2.1:$port/cgi-bin/client); echo $port $seen; done
    udp 192.0.2.1 8050
    curl -sf 192.0.2.1:8052 || echo closed
  machine: |
    for at in localhost:80 127.0.0.1:8050 127.0.0.1:8052 127.0.0.1:8053 192.0.2.1:8050; do curl -sf $at/cgi-bin/version; done
    udp 127.0.0.1 8050 >/dev/null
    curl -sf 127.0.0.1:8051 || echo closed

- name: port-range
  compose: |
    services:
      media: {<<: *box, command: serve 7130, ports: ["7100-7133:7100-7133/udp"]}
  look: {media: ""}
  client: udp 192.0.2.1 7130

- name: the-machine
  compose: |
    services:
      web: {<<: *app, extra_hosts: ["host.docker.internal:host-gateway"]}
      agent: {<<: *app, network_mode: host, command: serve 8060}
  look:
    web: timeout 3 wget -qO- host.docker.internal:8060/cgi-bin/version
    agent: hostname; ip -4 -o address show eth0 | awk '{print $4}'
  client: curl -sf 192.0.2.1:8060/cgi-bin/client

- name: shared-network-stack
  compose: |
    services:
      vpn: {<<: *box, ports: ["8070:7000"], volumes: ["state:/data"], healthcheck: {test: "wget -qO- 127.0.0.1", interval: 1s}}
      client:
        <<: *app
        command: sh -c 'wget -qO /tmp/vpn 127.0.0.1; exec serve 7000'
        network_mode: service:vpn
        volumes: ["downloads:/data"]
        depends_on: {vpn: {condition: service_healthy}}
      caller: {<<: *box, depends_on: [client]}
    volumes: {state: , downloads: }
  look:
    client: wget -qO- 127.0.0.1:7000/cgi-bin/version; cat /tmp/vpn; touch /data/download; ls /data
    vpn: wget -qO- 127.0.0.1:7000/cgi-bin/version; ls /data
    caller: timeout 3 wget -qO- vpn:7000/cgi-bin/version
  client: curl -sf 192.0.2.1:8070/cgi-bin/version
  differs:
    'vpn: new process': share one pod, so a change to one replaces all

- name: own-dns
  compose: |
    services:
      web: {<<: *app, dns: 192.0.2.1, dns_search: corp.test}
      server: {<<: *box, command: perl /dns.pl, configs: [{source: script, target: /dns.pl}], network_mode: host}
    configs: {script: {file: dns.pl}}
  files:
    # Gives the address 192.0.2.99 for names below corp.test, and none for others.
    dns.pl: |
      socket S, 2, 2, 0; bind S, pack "SnC4x8", 2, 53, 192, 0, 2, 1;
      while ($from = recv S, $query, 512, 0) {
        ($id, $question) = $query =~ /^(..).{10}(.*?\0....)/s;
        $answer = $question =~ /corp.test\0\0\x01/s ? pack "nnnNnC4", 0xC00C, 1, 1, 5, 4, 192, 0, 2, 99 : "";
        send S, $id . pack("n5", 0x8180, 1, $answer ? 1 : 0, 0, 0) . $question . $answer, 0, $from;
      }
  look:
    web: |
      resolve wiki.corp.test | grep .
      timeout 3 ping -c1 -W1 wiki | grep -o '(.*)'
      resolve web | grep -c .
