using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class ComposeMappingTests
{
    const string Main = "spec/containers/0/", Notes = "metadata/annotations/gossip.dev~";

    [Theory]
    [InlineData("command: [echo, '$$(A)', '$$A']", Main + "args", "['echo','$$(A)','$A']")]
    [InlineData("environment: {A: '$$$$ $$(B)', B: ~}", Main + "env", "[{'name':'A','value':'$$$$ $$(B)'}]")]
    [InlineData("entrypoint: [], command: a b", Main + "command", "['a','b']")]
    [InlineData("command: [find, ., -.]", Main + "args", "['find','.','-.']")]
    [InlineData("entrypoint: a, command: b", Main + "args", "['b']")]
    [InlineData("tty: true", "spec/enableServiceLinks", "false")]
    [InlineData("tty: true", Main + "imagePullPolicy", "'IfNotPresent'")]
    [InlineData("healthcheck: {test: 'a $$(b)', interval: 500ms}", Main + "readinessProbe",
        "{'exec':{'command':['/bin/sh','-c','a $(b)']},'periodSeconds':1,'timeoutSeconds':30,'failureThreshold':3}")]
    [InlineData("healthcheck: {test: [CMD, a], start_period: 1m}", Main + "startupProbe/periodSeconds", "2")]
    [InlineData("tty: true", Main + "restartPolicy", "'Never'")]
    [InlineData("tty: true", Notes + "remain", "'true'")]
    [InlineData("restart: unless-stopped", Notes + "remain", "")]
    [InlineData("restart: on-failure", Main + "restartPolicy", "'OnFailure'")]
    [InlineData("restart: 'on-failure:3'", Notes + "restart-limit", "'3'")]
    [InlineData("deploy: {restart_policy: {max_attempts: 2}}", Notes + "restart-limit", "'2'")]
    [InlineData("user: 'app:1'", "metadata/annotations/user.gossip.dev~web", "'app:1'")]
    [InlineData("user: app", "spec/nodeSelector", "{'gossip.dev/compose':'true'}")]
    [InlineData("group_add: [video, 5]", "metadata/annotations/groups.gossip.dev~web", "'video'")]
    [InlineData("devices: ['/dev/fuse', '/dev/sda:/dev/disk:r']", Notes + "devices", "'dev-fuse-0=rwm,dev-disk-1=r'")]
    [InlineData("devices: [{source: /dev/a}, {source: /dev/b}]", Notes + "devices", "'dev-a-0=rwm,dev-b-1=rwm'")]
    [InlineData("deploy: {resources: {reservations: {devices: [{count: 2, capabilities: [gpu]}]}}}", Main + "resources",
        "{'limits':{'gossip.dev/gpu':2}}")]
    [InlineData("healthcheck: {test: a, disable: true}", Main + "readinessProbe", "")]
    [InlineData("cpus: 0.5, mem_limit: 1g, mem_reservation: 1k", Main + "resources",
        "{'limits':{'cpu':'500m','memory':'1024Mi'},'requests':{'cpu':'0','memory':'1024'}}")]
    [InlineData("pids_limit: -1", Notes + "pids-limit", "'4194304'")]
    [InlineData("user: '1000:root', cap_add: [cap_net_admin], security_opt: [no-new-privileges=true]", Main + "securityContext",
        "{'runAsUser':1000,'runAsGroup':0,'capabilities':{'add':['NET_ADMIN']},'allowPrivilegeEscalation':false}")]
    [InlineData("security_opt: ['apparmor:unconfined']", Main + "securityContext", "{'appArmorProfile':{'type':'Unconfined'}}")]
    [InlineData("security_opt: [apparmor=strict]", Main + "securityContext",
        "{'appArmorProfile':{'type':'Localhost','localhostProfile':'strict'}}")]
    [InlineData("sysctls: [net.core.somaxconn=9], group_add: [5]", "spec/securityContext",
        "{'supplementalGroups':[5],'sysctls':[{'name':'net.core.somaxconn','value':'9'}]}")]
    [InlineData("stop_signal: quit, pre_stop: [{command: a}]", Main + "lifecycle",
        "{'preStop':{'exec':{'command':['a']}},'stopSignal':'SIGQUIT'}")]
    [InlineData("extra_hosts: ['A:1.2.3.4']", "spec/hostAliases", "[{'ip':'1.2.3.4','hostnames':['a']}]")]
    [InlineData("dns_search: a.test, dns_opt: ['ndots:1']", "spec/dnsConfig",
        "{'searches':['a.test'],'options':[{'name':'ndots','value':'1'}]}")]
    [InlineData("network_mode: host", "spec/dnsPolicy", "'ClusterFirstWithHostNet'")]
    [InlineData("labels: {rule: Host(a)}", "metadata/annotations/rule", "'Host(a)'")]
    [InlineData("shm_size: 1g", "spec/volumes/0/emptyDir", "{'medium':'Memory','sizeLimit':'1024Mi'}")]
    [InlineData("deploy: {placement: {constraints: [node.labels.disk != hdd]}}",
        "spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions",
        "[{'key':'disk','operator':'NotIn','values':['hdd']}]")]
    [InlineData("deploy: {placement: {preferences: [{spread: node.labels.zone}]}}",
        "spec/topologySpreadConstraints/0/topologyKey", "'zone'")]
    [InlineData("volumes: ['/srv/a:/a'], deploy: {placement: {constraints: [node.hostname==n1]}}", "spec/volumes/0/hostPath",
        "{'path':'/srv/a','type':'DirectoryOrCreate'}")]
    public void A_key_becomes_a_field_of_the_pod(string keys, string path, string expected)
    {
        var converted = Web(keys);
        Assert.Equal(expected, converted.Template().At(path));
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("tty: true", "")]
    [InlineData("volumes: ['data:/d']", "{'type':'Recreate'}")]
    [InlineData("volumes: ['data:/d'], deploy: {update_config: {order: start-first}}", "{'type':'Recreate'}")]
    [InlineData("ports: [{target: 1, published: 1, mode: host}]", "{'rollingUpdate':{'maxSurge':0,'maxUnavailable':1}}")]
    [InlineData("deploy: {update_config: {parallelism: 2, order: start-first}}", "{'rollingUpdate':{'maxSurge':2,'maxUnavailable':0}}")]
    [InlineData("deploy: {update_config: {parallelism: 0}}", "{'rollingUpdate':{'maxSurge':0,'maxUnavailable':'100%'}}")]
    public void An_update_never_runs_two_pods_on_one_volume_or_port(string keys, string strategy) =>
        Assert.Equal(strategy, Web(keys, "volumes: {data: }")["Deployment", "web"].At("spec/strategy"));

    [Theory]
    [InlineData("tty: true", "Deployment", "")]
    [InlineData("restart: on-failure", "Deployment", "")]
    [InlineData("restart: 'no', ports: [80]", "Deployment", "")]
    [InlineData("restart: 'no'", "Job", "0")]
    [InlineData("restart: 'on-failure:4', deploy: {mode: replicated-job}", "Job", "4")]
    [InlineData("deploy: {mode: global}", "DaemonSet", "")]
    public void The_kind_follows_mode_and_restart(string keys, string kind, string retries) =>
        Assert.Equal(retries, Web(keys)[kind, "web"].At("spec/backoffLimit"));

    [Fact]
    public void Each_condition_has_its_own_gate_and_jobs_are_written_first()
    {
        var converted = Web(
            "depends_on: {a: {condition: service_started}, b: {condition: service_healthy}, "
            + "z: {condition: service_completed_successfully}}",
            "  a: {image: a}\n  b: {image: b, healthcheck: {test: ok}}\n  z: {image: z}");
        string[] gates = ["after-started", "depends-on", "after-jobs"];
        Assert.Equal(["'a'", "'svc/b'", "'z'"], gates.Select(gate => converted.Template().At(Notes + gate)));
        Assert.Equal("'Job'", converted.Objects.Select(root => root.At("kind")).First(kind => kind is "'Job'" or "'Deployment'"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void A_service_without_ports_answers_to_all_its_names()
    {
        var converted = Web(
            "links: ['My_DB:sql']", "  My_DB: {image: a, container_name: box, networks: {default: {aliases: [db.local]}}}");
        var service = converted["Service", "my-db"];
        Assert.Equal(("'None'", "", "'app'"), (service.At("spec/clusterIP"), service.At("spec/ports"), service.At("metadata/namespace")));
        Assert.Equal("'my_db,box,db.local,sql'", service.At(Notes + "dns-aliases"));
        Assert.Equal("'app-web-1'", converted["Service", "web"].At(Notes + "dns-aliases"));
    }

    [Fact]
    public void Published_ports_are_on_every_node_and_a_loopback_port_is_not_public()
    {
        var converted = Web("ports: ['8080:80', '30001:81', '82', '127.0.0.1:83:83', '53:53/udp', '192.0.2.1:84:84']");
        Assert.Equal("[{'name':'tcp-8080','port':8080,'targetPort':80},{'name':'udp-53','port':53,'protocol':'UDP'}]",
            converted["Service", "web-published"].At("spec/ports"));
        Assert.Equal("[{'name':'tcp-30001','port':30001,'targetPort':81,'nodePort':30001},{'name':'tcp-82','port':82}]",
            converted["Service", "web-nodeport"].At("spec/ports"));
        Assert.Single(converted.Objects, root => root.At("spec/externalIPs") == "['192.0.2.1']");
        Assert.Equal("{'containerPort':83,'hostPort':83,'hostIP':'127.0.0.1'}", converted.Template().At(Main + "ports/3"));
        Assert.Equal("[{'ports':[{'port':80},{'port':81},{'port':82},{'port':53,'protocol':'UDP'},{'port':84}]}]",
            converted["NetworkPolicy", "app-service-web"].At("spec/ingress"));
    }

    [Fact]
    public void Networks_admit_their_members_and_an_internal_one_has_no_way_out()
    {
        var converted = Web("networks: [front, back]", """
              db: {image: a, networks: [back]}
              alone: {image: a, network_mode: none}
            networks: {front: , back: {internal: true}}
            """);
        const string Back = "{'podSelector':{'matchLabels':{'network.gossip.dev/app-back':'true'}}}";
        Assert.Equal($"[{{'from':[{Back}]}}]", converted["NetworkPolicy", "app-network-back"].At("spec/ingress"));
        Assert.Equal(Back, converted["NetworkPolicy", "app-service-db"].At("spec/egress/0/to/0"));
        Assert.Equal("", converted.Template("db").At("metadata/labels/network.gossip.dev~app-front"));
        var alone = converted["NetworkPolicy", "app-service-alone"];
        Assert.Equal(("['Ingress','Egress']", "", ""), (alone.At("spec/policyTypes"), alone.At("spec/ingress"), alone.At("spec/egress")));
        Assert.Contains("gossip.dev/offline", alone.At("metadata/annotations"));
        Assert.DoesNotContain("gossip.dev/offline", converted["NetworkPolicy", "app-service-db"].At("metadata/annotations"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void Two_services_share_one_claim_which_starts_with_the_images_files()
    {
        var converted = Web(
            "volumes: ['my_data:/a', 'my_data:/b:ro']", "  db: {image: a, volumes: ['my_data:/c:nocopy']}\nvolumes: {my_data: }");
        Assert.Equal("{'accessModes':['ReadWriteOnce']}", converted["PersistentVolumeClaim", "app-my-data"].At("spec"));
        Assert.Equal("[{'name':'my-data-0','persistentVolumeClaim':{'claimName':'app-my-data'}}]", converted.Template().At("spec/volumes"));
        Assert.Equal("'my-data-0'", converted.Template().At(Notes + "fill-volumes"));
        Assert.Equal("", converted.Template("db").At(Notes + "fill-volumes"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void Files_travel_with_their_modes_and_a_change_replaces_the_pods()
    {
        Converted With(string password, string page) => Web(
            "volumes: ['./site:/site:ro', './tls.pem:/tls.pem:ro'], secrets: [{source: pw, mode: 0400}], configs: [motd]",
            "secrets: {pw: {file: pw.txt}}\nconfigs: {motd: {content: hello}}", ("site/a b.html", page), ("site/bin/run", "#!/bin/sh"),
            ("pw.txt", password), ("tls.pem", "-----BEGIN PRIVATE KEY-----"));
        var converted = With("hunter2", "one");
        var pod = converted.Template();
        Assert.Equal("'files'", pod.At(Main + "volumeMounts/0/subPath"));
        Assert.Equal(("'files/a b.html'", "420", "'files/bin/run'", "493"),
            (Item(0, "path"), Item(0, "mode"), Item(1, "path"), Item(1, "mode")));
        Assert.NotEqual("", pod.At("spec/volumes/1/secret"));
        Assert.Equal("{'secretName':'app-pw','items':[{'key':'pw','path':'pw','mode':256}]}", pod.At("spec/volumes/2/secret"));
        Assert.Equal("'/run/secrets/pw'", pod.At(Main + "volumeMounts/2/mountPath"));
        Assert.Equal("'/motd'", pod.At(Main + "volumeMounts/3/mountPath"));
        Assert.Equal("'aHVudGVyMg=='", converted["Secret", "app-pw"].At("data/pw"));
        Assert.Equal("'hello'", converted["ConfigMap", "app-motd"].At("data/motd"));
        Assert.Distinct(new[] { converted, With("other", "one"), With("hunter2", "two") }.Select(each => each.Template().ToJsonString()));
        Assert.Empty(converted.Warnings);

        string Item(int index, string key) => pod.At($"spec/volumes/0/configMap/items/{index}/{key}");
    }

    [Fact]
    public void Options_choose_the_name_the_namespace_the_profiles_and_the_variables()
    {
        var files = new MemoryFiles().Add(".env", "TAG=unused").Add("prod.env", "TAG=2")
            .Add("compose.yaml", "name: a\nservices: {web: {image: 'web:$TAG', profiles: [p]}, off: {build: ., profiles: [q]}}");
        var options = new ApplicationOptions { Name = "My_Shop", Namespace = "team", Profiles = { "p" }, EnvFiles = { "prod.env" } };
        var converted = Converted.Of(files, ["compose.yaml"], options);
        Assert.Equal("'web:2'", converted.Template().At(Main + "image"));
        Assert.Equal(("my-shop", "team"), (converted.Inventories[0].Name, converted.Inventories[0].Namespace));
    }

    [Fact]
    public void The_example_converts_without_a_warning()
    {
        var converted = Converted.Of(new DiskFiles(), [Path.Combine(Manual.Repository, "examples", "compose")]);
        Assert.Equal("2", converted["Deployment", "web"].At("spec/replicas"));
        Assert.Empty(converted.Warnings);
    }
}
