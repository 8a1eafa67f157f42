using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

public sealed class WorkloadTests
{
    [Fact]
    public void A_container_keeps_its_command_amounts_and_probes()
    {
        var converted = Convert(Workload("web", container: """
            command: [sh, -c], args: ["echo $${A} $(date)"], resources: { limits: { memory: 500K, cpu: "0.5" }, requests: { cpu: 10m } },
              livenessProbe: { exec: { command: ["true"] } },
              readinessProbe: { httpGet: { port: 80, path: /up, scheme: HTTPS, host: 127.0.0.1, httpHeaders: [{ name: A, value: b }] } }
            """));

        AssertJson("""
            { 'name': 'main', 'image': 'shop:1', 'command': ['sh', '-c'], 'args': ['echo ${A} $$(date)'],
              'resources': { 'limits': { 'cpu': '0.5', 'memory': '500k' }, 'requests': { 'cpu': '10m' } },
              'livenessProbe': { 'exec': { 'command': ['true'] } },
              'readinessProbe': { 'httpGet': { 'path': '/up', 'port': 80, 'scheme': 'HTTPS',
                'httpHeaders': [{ 'name': 'Host', 'value': '127.0.0.1' }, { 'name': 'A', 'value': 'b' }] } } }
            """, converted["Deployment", "web"].Container());
        AssertJson("[{ 'name': 'http', 'port': 80, 'targetPort': 8080 }]", converted["Service", "web"].Below("spec", "ports"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void Variables_read_metadata_outputs_and_the_environment_and_get_secrets_by_reference()
    {
        var file = Workload("web", "db: { type: postgres }, env: { type: environment }", """
            variables: { A: "${resources.db.password}", B: "$(A) $$$$ $${x} $$${resources.db.password}@${resources.db.port}",
              C: '${metadata.name} ${metadata.annotations.a\.b/c} ${metadata.team}', D: "${resources.env.SET}|${resources.env.UNSET}" }
            """).Replace("name: web", "name: web, team: [1], annotations: { a.b/c: d }");
        var converted = Converted.Of("score.yaml", file, new() { Environment = new Dictionary<string, string> { ["SET"] = "${x} $(A)" } });

        var (password, variables) =
            ($"<{converted.OfKind("Secret").Single().Name()}/password>", converted["Deployment", "web"].Variables());
        string[] expected = [password, $"$(A) $$ ${{x}} ${password}@5432", "web d [1]", "${x} $(A)|"];
        Assert.Equal(expected, "ABCD".Select(name => variables[$"{name}"]));
        Assert.Equal("d", converted["Deployment", "web"].Template().Annotation("a.b/c"));
        Assert.Contains("the variable UNSET is not set", Assert.Single(converted.Warnings));
    }

    [Fact]
    public void Files_come_from_text_base64_disk_or_a_secret_and_a_change_replaces_the_pods()
    {
        var file = Workload("web", "db: { type: redis }", """
            files: { /a: { content: "${metadata.name}$$", mode: "0600" }, /b: { binaryContent: AP8= }, /c: { source: c.txt },
              /d: { source: c.txt, noExpand: true }, /e: { content: "${resources.db.password}" },
              /f: { content: "a=${resources.db.password}${resources.db.password};" } }
            """);
        Converted With(string text) => Converted.Of(new MemoryFiles().Add("x/score.yaml", file).Add("x/c.txt", text), ["x/score.yaml"]);
        var converted = With("I am ${metadata.name}\r\n");

        var (pod, stored) = (converted["Deployment", "web"].Template(), converted["ConfigMap", "web-files"]);
        var volumes = pod.Below("spec", "volumes")!.AsArray()
            .ToDictionary(volume => volume!["name"].AsText(), volume => volume!["projected"]!);
        string[] names =
            [.. converted["Deployment", "web"].Container()["volumeMounts"]!.AsArray().Select(mount => mount!["name"].AsText())];
        var password = $"<{converted.OfKind("Secret").Single().Name()}>";
        Assert.Equal(
            ["web$", "AP8=", "I am web\r\n", "I am ${metadata.name}\r\n", password, $"a={password}{password};"],
            names.Select(name => string.Concat(volumes[name]["sources"]!.AsArray().Select(Content))));
        Assert.Equal(0b110_000_000, volumes[names[0]]["defaultMode"].AsInteger());
        Assert.Equal(names[5], pod.Annotation("gossip.dev/join-files"));
        Assert.NotEqual(pod.ToJsonString(), With("other")["Deployment", "web"].Template().ToJsonString());
        Assert.Empty(converted.Warnings);

        string Content(JsonNode? source) => source.Below("configMap", "items")?[0]!["key"].AsText() is { } key
            ? (stored.Below("data", key) ?? stored.Below("binaryData", key)).AsText()
            : $"<{source.Below("secret", "name")}>";
    }

    [Theory]
    [InlineData(30, 0)]
    [InlineData(31, 1)]
    public void A_file_may_have_thirty_secrets(int secrets, int errors)
    {
        var content = string.Concat(Enumerable.Repeat("a=${resources.db.password}", secrets));

        Assert.Equal(
            errors, Convert(Workload("web", "db: { type: redis }", $"files: {{ /a: {{ content: '{content};' }} }}")).Errors.Length);
    }

    [Fact]
    public void The_list_forms_of_files_and_volumes_give_the_same_objects()
    {
        const string Volume = "source: '${resources.data}', path: /sub, readOnly: true";
        var mapped =
            Convert(Workload("web", "data: { type: volume }", $"files: {{ /a: {{ content: b }} }}, volumes: {{ /v: {{ {Volume} }} }}"));
        var listed = Convert(
            Workload("web", "data: { type: volume }", $"files: [{{ target: /a, content: b }}], volumes: [{{ target: /v, {Volume} }}]"));

        Assert.Equal(mapped.Valid().Conversion.ToYaml(), listed.Conversion.ToYaml());
        var (deployment, claim) = (mapped["Deployment", "web"], mapped.OfKind("PersistentVolumeClaim").Single());
        Assert.Equal(claim.Name(), deployment.Template().Below("spec", "volumes")![1].Below("persistentVolumeClaim", "claimName").AsText());
        Assert.Equal("sub", deployment.Container()["volumeMounts"]![1]!["subPath"].AsText());
        Assert.Equal("Recreate", deployment.Below("spec", "strategy", "type").AsText());
    }

    [Fact]
    public void Containers_that_come_before_others_become_init_containers_and_sidecars()
    {
        var converted = Convert("""
            apiVersion: score.dev/v1b1
            metadata: { name: web }
            containers:
              app: { image: app }
              migrate: { image: app, before: { app: { ready: complete } } }
              proxy: { image: proxy, before: { migrate: { ready: healthy } }, readinessProbe: { exec: { command: [up] } } }
            """);

        var first = converted["Deployment", "web"].Template().Below("spec", "initContainers")!.AsArray();
        Assert.Equal(["proxy Always", "migrate "], first.Select(each => $"{each!["name"]} {each["restartPolicy"]}"));
        AssertJson("['up']", first[0].Below("startupProbe", "exec", "command"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void A_route_leads_to_a_named_port_under_the_host_of_another_resource()
    {
        var converted =
            Convert(Workload("web", "at: { type: route, params: { host: '${resources.dns.host}', port: http } }, dns: { type: dns }"));

        AssertJson("""
            [{ 'host': 'web.dns.default.localhost', 'http': { 'paths': [
              { 'path': '/', 'pathType': 'Prefix', 'backend': { 'service': { 'name': 'web', 'port': { 'number': 80 } } } }] } }]
            """, converted.OfKind("Ingress").Single().Below("spec", "rules"));
    }

    [Theory]
    [InlineData("db: { type: oracle }", "", "5:20: resources.db.type: no component provides 'oracle'*dns, elasticsearch, environment")]
    [InlineData("r: { type: route, params: { port: 80 } }", "", "5:32: resources.r.params.host: is missing, and the component route")]
    [InlineData("r: { type: route, params: { host: a, port: 8080 } }", "", "params.port: is not in service.ports*http (80)")]
    [InlineData("r: { type: route, params: { host: a, port: 80, path: x } }", "", "params.path: must be a path")]
    [InlineData("s: { type: service, params: { wait: maybe } }", "", "params.wait: must be true or false")]
    [InlineData("s: { type: service-port, params: { workload: x, port: http } }", "", "params.port: names a port of 'x'")]
    [InlineData("a: { type: dns, params: { host: '${resources.b.host}' } }, b: { type: dns, params: { host: '${resources.a.host}' } }", "",
        "cycle (a -> b -> a)")]
    [InlineData("s: { type: service }", "variables: { A: '${resources.s.port}' }", "${resources.s.port} has no value")]
    [InlineData("web: { type: service }", "", "cycle (web -> web)")]
    [InlineData(
        "", "variables: { A: '${resources.db.host}' }", "4:53: containers.main.variables.A: ${resources.db.host} names no resource")]
    [InlineData("db: { type: redis }", "variables: { A: '${resources.db.hots}' }", "db has host, password, port, url, username")]
    [InlineData("", "variables: { A: '${HOME}' }", "write $$ for a dollar sign")]
    [InlineData("", "variables: { A: 80 }", "variables.A: must be a string: put it in quotes")]
    [InlineData("", "variables: { A: \"\\0other\\0key\\0\" }", "variables.A: contains a NUL")]
    [InlineData("", "files: { /a: { source: gone.txt } }", "gone.txt is not a file")]
    [InlineData("", "files: { /a: { source: a, content: b } }", "exactly one of")]
    [InlineData("", "files: [{ content: b }]", "files[0].target: is missing")]
    [InlineData("", "files: { /a: { content: b } }, volumes: { /a: { source: c } }", "mounted twice")]
    [InlineData("db: { type: redis }", "volumes: { /a: { source: '${resources.db.url}' } }", "is no volume")]
    [InlineData("", "before: { main: { ready: started } }", "cycle (main -> main)")]
    [InlineData("", "livenessProbe: {}", "must have httpGet or exec")]
    [InlineData("db: { type: redis, params: { sise: 2Gi } }", "", "params.sise: is unknown: the inputs of redis are image, size")]
    public void A_mistake_is_one_error_with_its_place(string resources, string container, string expected)
    {
        var error = Assert.Single(Convert(Workload("web", resources, container)).Errors);

        Assert.StartsWith("score.yaml:", error);
        Assert.All(expected.Split('*'), part => Assert.Contains(part, error));
    }

    [Theory]
    [InlineData("db: { type: dns, params: { hots: a } }", "", "params.hots: has no effect: the inputs of dns are host")]
    [InlineData("db: { type: redis, class: large }", "", "db.class: has no component of its own")]
    [InlineData("db: { type: redis, metadata: { a: b } }", "", "db.metadata: has no effect")]
    [InlineData("r: { type: route, params: { host: a, port: 80, path: '/a/[0-9]+' } }", "", "is matched literally")]
    [InlineData("cart: { type: service }", "", "starts only when the Service cart is ready")]
    [InlineData("", "args: ['${metadata.name}']", "is not expanded in a command")]
    public void What_has_no_effect_is_a_warning(string resources, string container, string expected) =>
        Assert.Contains(expected, Assert.Single(Convert(Workload("web", resources, container)).Valid().Warnings));

    [Fact]
    public void An_image_that_is_a_dot_has_to_be_built_first() =>
        Assert.Contains("build and push it", Assert.Single(Convert(Workload("web").Replace("\"shop:1\"", ".")).Errors));

    [Fact]
    public void Size_and_nesting_have_limits()
    {
        Assert.Contains("deeper than 30", ErrorOf($"{new string('[', 40)}{new string(']', 40)}"));
        Assert.Contains("more than 1000 entries", ErrorOf($"[{string.Join(',', Enumerable.Range(0, 1_001))}]"));
        Assert.Contains("larger than 4 MiB", ErrorOf($"[&a {new string('a', 10_000)}{string.Concat(Enumerable.Repeat(", *a ", 500))}]"));

        static string ErrorOf(string metadata) => Assert.Single(Convert(Workload($"web, extra: {metadata}")).Errors);
    }

    [Fact]
    public void Files_as_people_save_them_give_the_same_objects_and_records()
    {
        var text = $"{Example("own-component/component.yaml")}---\n{Example("own-component/score.yaml")}";
        var anchored = text.Replace("Service\n      metadata: {", "Service\n      metadata: &m {")
            .Replace("metadata: { name: \"${instance.name}\" }", "metadata: { <<: *m }");
        byte[][] variants =
        [
            [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text.ReplaceLineEndings("\r\n"))],
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(text)],
            Encoding.UTF8.GetBytes($"# café\n{text.Replace("\nspec:", " # why\n\nspec:")}"),
            Encoding.UTF8.GetBytes(anchored),
        ];

        Assert.Contains("*m", anchored);
        Assert.All(variants, bytes => Assert.Equal(Result(Encoding.UTF8.GetBytes(text)), Result(bytes)));

        static string Result(byte[] bytes)
        {
            var converted = Converted.Of(new MemoryFiles().Add("a.yaml", bytes), ["a.yaml"]).Valid();
            return converted.Conversion.ToYaml() + string.Concat(converted.Inventories.Select(each => each.ToConfigMap().ToJsonString()));
        }
    }
}
