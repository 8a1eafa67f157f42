namespace Gossip.Formats.Tests.Compose;

/// <summary>Projects that use the corners of the format. Each file starts with <c>=== PATH</c>.</summary>
static class HardCases
{
    public static TheoryData<string> Names => [.. All.Keys];

    public static Dictionary<string, string> All { get; } = new()
    {
        ["variables"] = """
            === .env
            A=1 # comment
            export B = "x\ny\t\"q\" $A \$A \\ \z"
            C='$A \' \n'
            D: yaml
            E=a#b
            OUTER=hidden
            G=${A:+alt} $$ ${NO:-d} $OUTER
            H=
            I="two
            lines" # comment
            COMPOSE_PROFILES=on,other
            === more.env
            HOME
            NOWHERE
            A=2
            J=$A $D $OWN
            K=first
            L=$K
            === last.env
            K=second
            M=$K $L
            === raw.env
            R="$A" # kept
            === compose.yaml
            name: My_${D}
            services:
              a:
                image: "${COMPOSE_PROJECT_NAME} $1 $ ${U-a${U:-b}c} ${U:-{x}} ${U:-$$} a$"
                profiles: [on]
                env_file: [.env, more.env, last.env, {path: absent.env, required: false}, {path: raw.env, format: raw}]
                environment:
                  OWN: own
                  FORMS: ${EMPTY-a}|${EMPTY:-b}|${EMPTY+c}|${EMPTY:+d}|${U+e}|${A?f}|${A:?g}|$A$A|$${A}|${A}}
                  FLOAT: 1.10
                  FLAG: true
                  WORD: yes
                  OCTAL: 0755
                  E:
                  UNSET:
                depends_on: {b: {condition: service_started, required: false}}
              b: {image: b, profiles: [off], volumes: ["spare:/s"]}
            volumes: {spare: }
            """,
        ["short forms"] = """
            === labels
            from.file=1
            === compose.yaml
            x-common: &common {image: a, tty: "yes", pull_policy: if_not_present}
            services:
              a:
                <<: *common
                command: a 'b c' "d\"e" f\ g '' $$(x) && lost
                entrypoint: ""
                ports: [80, "8000-8001:80-81/UDP", "127.0.0.1::5", "[::1]:6:6", "9000-9005:90", {target: 1, published: 2}, "80"]
                expose: [1, 2-3/udp]
                volumes:
                  - data:/v/:ro,nocopy
                  - /anonymous
                  - ~/x:/x:z,rshared
                  - ../up:/a/../up:rw
                  - {type: bind, source: ./l, target: /l}
                  - {type: tmpfs, target: /t, tmpfs: {size: 1m, mode: 0755}}
                secrets: [s, {source: s, target: t, mode: 0440}]
                configs: [c]
                extra_hosts: {a: 1.2.3.4, b: [1.1.1.1, "[::2]"]}
                healthcheck: {test: ls -l, interval: 90s, retries: "3", timeout: 1.5s, start_period: 1d}
                labels: [a, b=c=d]
                label_file: labels
                sysctls: [net.a=1]
                tmpfs: /run
                mem_limit: 1.5g
                shm_size: 64MiB
                cpus: "0.50"
                links: ["b:other"]
                networks: [outer]
                post_start: [{command: a b}]
              b: {<<: *common, image: b, build: {context: sub, args: [A=1]}}
            volumes: {data: {external: {name: old}}}
            networks: {outer: {external: true}}
            secrets: {s: {file: ./s}}
            configs: {c: {content: "a $OUTER"}}
            """,
        ["overrides"] = """
            === compose.yaml
            services:
              a:
                image: a
                command: [a, a]
                entrypoint: [x]
                environment: {A: 1, B: 2, D: 4}
                sysctls: [net.a=1, net.b=1]
                ports: ["80:80", "81:81"]
                expose: [1]
                volumes: ["./a:/a", "./b:/b"]
                dns: 1.1.1.1
                extra_hosts: ["a:1.1.1.1"]
                healthcheck: {test: [CMD, a], interval: 1s}
                secrets: [s]
                logging: {driver: a, options: {x: y}}
                depends_on: {b: {condition: service_healthy, restart: true}}
                networks: {n: {aliases: [x]}}
                deploy: {placement: {constraints: [a==b]}}
                labels: {a: b}
              b: {image: b}
              gone: {image: c}
            networks: {n: }
            secrets: {s: {environment: HOME}, t: {external: true}}
            === compose.override.yaml
            services:
              a:
                command: [b, b]
                entrypoint: !reset null
                environment: {A: !reset null, B: , C: 3}
                sysctls: {net.b: 2}
                ports: ["80:80", "82:81", "81:81/udp"]
                expose: !override [2]
                volumes: ["./z:/a:ro"]
                dns: [1.1.1.1, 2.2.2.2]
                extra_hosts: [a=2.2.2.2]
                healthcheck: {test: b}
                secrets: [{source: t, target: /run/secrets/s}]
                logging: {driver: b, options: {z: y}}
                depends_on: [b]
                networks: [n, default]
                deploy: {placement: {constraints: [c==d]}}
                labels: !override {c: d}
              b:
              gone: !reset null
            ---
            services: {b: {user: "1"}}
            """,
        ["extends and include"] = """
            === base/common.yaml
            services:
              root: {image: base, env_file: base.env, volumes: ["./d:/d"], cap_add: [A], user: "1"}
              middle: {extends: root, ports: ["80"], command: a b, depends_on: [inner], build: ./x}
            === base/base.env
            X=base
            === part/.env
            Z=part
            OUTER=hidden
            === part/compose.yaml
            name: ignored
            services:
              inner: {image: "i$Z$OUTER", volumes: ["./d:/d", "kept:/k"], environment: [Z], env_file: inner.env}
            volumes: {kept: }
            === part/inner.env
            Y=$Z
            === compose.yaml
            include: [part/compose.yaml]
            services:
              a:
                extends: {file: base/common.yaml, service: middle}
                cap_add: [A, B]
                user: !reset null
              b: {extends: a, ports: !override ["81"], environment: {X: own}}
              inner: {user: "2"}
            """,
    };
}
