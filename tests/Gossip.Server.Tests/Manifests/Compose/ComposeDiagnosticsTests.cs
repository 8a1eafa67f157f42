using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class ComposeDiagnosticsTests
{
    [Theory]
    [InlineData("imgae: a", "services.web.imgae: is not a key of Compose")]
    [InlineData("deploy.replicas: 1", "is not a key of Compose")]
    [InlineData("deploy: {replicas: many}", "services.web.deploy.replicas: must be a whole number")]
    [InlineData("user: '${WHO:?say who}'", "services.web.user: needs the variable WHO: say who")]
    [InlineData("user: '${WHO'", "has ${ without }")]
    [InlineData("devices: ['/dev/a:/dev/a:x']", "use some of the letters rwm")]
    [InlineData("volumes_from: ['container:db']", "must be a service of this project")]
    [InlineData("ports: ['80:99999']", "services.web.ports[0]: is not a port")]
    [InlineData("ports: ['localhost:80:80']", "where an IP address belongs")]
    [InlineData("ports: ['1000-2000:3000-4000']", "more than 256 ports")]
    [InlineData("volumes: ['./data:/d'], deploy: {mode: global}", "mount an absolute path, which each node has")]
    [InlineData("volumes: [{type: bind, source: ./gone, target: /d, bind: {create_host_path: false}}]", "does not exist")]
    [InlineData("volumes: ['data:/d']", "add it under the top-level key volumes")]
    [InlineData("depends_on: [web]", "forms a cycle")]
    [InlineData("depends_on: [db]", "is not a service")]
    [InlineData("extends: web", "forms a cycle")]
    [InlineData("env_file: gone.env", "services.web.env_file: names /app/gone.env")]
    [InlineData("security_opt: ['seccomp=strict.json']", "is not supported")]
    [InlineData("network_mode: 'service:vpn'", "another service of this project")]
    [InlineData("logging: {driver: none}", "remove the driver"), InlineData("volumes: ['/srv:/d:r0']", "which is not supported")]
    [InlineData("volumes: [{type: bind, source: /srv, target: /d, bind: {recursive: disabled}}]", "narrower path")]
    [InlineData("tmpfs: '/a:size=5%'", "which is not supported")]
    [InlineData("restart: sometimes", "must be \"no\", always")]
    [InlineData("deploy: {placement: {constraints: [engine.labels.a==b]}}", "compare node.hostname")]
    public void An_error_has_its_file_its_line_and_a_remedy(string keys, string message)
    {
        var error = Assert.Single(Web(keys).Errors);
        Assert.StartsWith("compose.yaml:3:", error);
        Assert.Contains(message, error);
    }

    [Fact]
    public void All_errors_come_at_once_each_from_the_file_that_has_the_key()
    {
        var files = new MemoryFiles().Add("base.yaml", "services:\n  base:\n    image: a\n    cpuset: '0'")
            .Add("compose.yaml", "services:\n  a:\n    extends: {file: base.yaml, service: base}\n  b:\n    build: .\n    gpus: all")
            .Add("compose.override.yaml", "services:\n  b:\n    gpus: !reset null\n    tty: maybe").Add(".env", "A=1\nnot a variable");
        Assert.Equal(
            [".env:2", "/app/base.yaml:4", "compose.override.yaml:4", "compose.yaml:5"],
            Converted.Of(files, ["compose.yaml", "compose.override.yaml"]).Errors.Select(error => string.Join(':', error.Split(':')[..2]))
                .Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("services: {a_b: {image: a}, a-b: {image: a}}", "rename one")]
    [InlineData("services: {a: {image: a, ports: ['80:80']}, b: {image: a, ports: ['80:81']}}", "so does the service 'a'")]
    [InlineData("services: {a: {image: a, profiles: [p]}}", "pass --profile")]
    [InlineData("include: [compose.yaml]", "remove the cycle")]
    [InlineData("services: {a: {image: a}}\nnetworks: {default: {driver_opts: {encrypted: ''}}}", "without encrypted")]
    [InlineData("services: {}", "has no services")]
    public void A_project_that_cannot_work_is_rejected(string text, string message) =>
        Assert.Contains(Convert(text).Errors, error => error.Contains(message));

    [Theory]
    [InlineData("volumes: ['./gone:/d:ro']", "so it is an empty directory")]
    [InlineData("volumes: ['./app.conf:/d']", "so it becomes a directory")]
    [InlineData("volumes: [/d], scale: 2", "ends with its pod")]
    [InlineData("volumes: ['/srv:/d'], scale: 2, deploy: {placement: {constraints: [node.labels.a==b]}}", "one that moves finds other")]
    [InlineData("gpus: all", "one in place of all")]
    [InlineData("build: .", "nodes pull the image")]
    [InlineData("command: a && b", "no shell runs the command")]
    [InlineData("working_dir: /$NOWHERE", "NOWHERE, which is not set")]
    [InlineData("volumes: ['./compose.yaml:/c']", "becomes a read-only copy")]
    [InlineData("volumes: ['/var/run/docker.sock:/s']", "of the node that runs the pod")]
    public void What_differs_from_one_machine_gets_a_warning(string keys, string message)
    {
        var converted = Web(keys, "  a: {image: a, volumes: ['x:/x']}\n  b: {image: b, volumes: ['y:/y']}\nvolumes: {x: , y: }");
        Assert.Contains(message, Assert.Single(converted.Valid().Warnings));
    }

    [Fact]
    public void A_warning_names_the_ignored_option_and_appears_once_with_its_other_lines()
    {
        var services = Enumerable.Range(0, 20).Select(i =>
            $"  s{i}: {{image: a, volumes: ['v:/v:{(i % 2 == 0 ? "z" : "ro,Z")}'], user: $WHO, oom_score_adj: 1, cpu_shares: 2}}");

        var warnings = Convert($"services:\n{string.Join('\n', services)}\nvolumes: {{v: }}").Valid().Warnings;

        Assert.Equal(4, warnings.Length);
        foreach (var option in (string[])["SELinux option z or Z", "variable WHO", ".oom_score_adj: ", ".cpu_shares: "])
            Assert.Matches(@"\(also at lines 3, 4, .*, 17 and 4 more\)$", Assert.Single(warnings, warning => warning.Contains(option)));
    }

    [Fact]
    public void Each_unsupported_key_is_reported_by_name_and_each_key_checks_its_type()
    {
        foreach (var key in ComposeKeys.All)
        {
            var name = $".{key.Path.Split('.')[^1]}: ".TrimStart(key.Path.Contains('.') ? ' ' : '.');
            if (key.Shape != Shape.Opaque)
                Assert.Contains(Convert(FileWith(key, "[[{a: b}]]")).Errors, error => error.Contains(name[..^2]));
            if (key.Support == Support.Supported) continue;
            var number = key.Support == Support.Rejected ? "1" : "0";
            var converted = Convert(FileWith(key, key.Shape switch { Shape.Flag => "true", Shape.Pairs => "[a=b]", _ => number }));
            var said = key.Support == Support.Warning ? converted.Warnings : converted.Errors;
            Assert.True(said.Any(line => line.Contains(name) && line.Contains(key.Note)), key.Path);
        }
    }

    /// <summary>A key about data, isolation or a limit takes effect or is rejected. Add one here only if it is none of these.</summary>
    [Fact]
    public void Only_hints_are_ignored()
    {
        const string Hints = """
            version develop attach logging platform pull_refresh_after cpu_shares memswap_limit mem_swappiness oom_score_adj name
            external_links mac_address ipv4_address ipv6_address link_local_ips interface_name driver_opts priority gw_priority ipam
            enable_ipv4 enable_ipv6 attachable selinux consistency recursive labels delay window monitor max_failure_ratio rollback_config
            x-caddy
            """;
        var ignored = ComposeKeys.All.Where(key => key.Support == Support.Warning).Select(key => key.Path.Split('.')[^1]);
        Assert.Empty(ignored.Except(Hints.Split([' ', '\r', '\n'])));
    }

    [Fact]
    public void A_tmpfs_keeps_its_restrictions()
    {
        var converted = Web("tmpfs: ['/a:noexec,nosuid,ro']").Valid();
        var template = converted["Deployment", "web"]["spec"]!["template"]!;
        var mount = template["spec"]!["containers"]![0]!["volumeMounts"]![0]!;
        Assert.Equal($"{mount["name"]} true", $"{template["metadata"]!["annotations"]!["gossip.dev/noexec"]} {mount["readOnly"]}");
        Assert.Empty(converted.Warnings);
    }

    /// <summary>A file whose one service uses all that it declares, with this key at its depth.</summary>
    static string FileWith(ComposeKey key, string value)
    {
        var steps = key.Path.Split('.');
        var text = $"{steps[^1]}: {value}";
        for (var depth = steps.Length - 1; depth > 0; depth--)
        {
            var parent = ComposeKeys.Find(string.Join('.', steps[..depth]))!;
            var needed = parent.Path switch
            {
                "services" => "image: a",
                "services.ports" => "target: 1",
                "services.volumes" => "type: volume, target: /a",
                "services.secrets" or "services.configs" => "source: it",
                "services.post_start" or "services.pre_stop" => "command: a",
                _ => "",
            };
            var others = needed.Split(", ").Where(one => one != "" && !one.StartsWith($"{steps[depth]}:"));
            var map = $"{{{string.Join(", ", others.Append(text))}}}";
            var written = parent.Shape switch { Shape.Named => $"{{it: {map}}}", Shape.Sections => $"[{map}]", _ => map };
            text = $"{steps[depth - 1]}: {written}";
        }
        var use = steps is [_, _, ..] && steps[0] != "include" ? $", {steps[0]}: ['it{(steps[0] == "volumes" ? ":/a" : "")}']" : "";
        return steps[0] == "services" ? text : $"{text}\nservices: {{a: {{image: a{use}}}}}";
    }

    [Fact]
    public void Sizes_and_nesting_are_bounded()
    {
        var doubling = string.Join('\n', Enumerable.Range(1, 60).Select(i => $"V{i}=$V{i - 1}$V{i - 1}").Prepend("V0=x"));
        var nested = string.Concat(Enumerable.Repeat("${A:-", 5000)) + new string('}', 5000);
        var services = string.Join(',', Enumerable.Range(0, 257).Select(i => $"s{i}: {{image: a}}"));
        Assert.Contains("expand to over 16 MiB", Web("tty: true", "", (".env", doubling)).Errors[0]);
        Assert.Contains("deeper than 32", Web($"user: '{nested}'").Errors[0]);
        Assert.Contains("more than 256 services", Convert($"services: {{{services}}}").Errors[0]);
        Assert.Contains("larger than 700 KiB", Web("volumes: ['./a:/a:ro']", "", ("a", new string('a', 800 << 10))).Errors[0]);
        Web("volumes: ['./a:/a:ro']", "", ("a", new string('\u0001', 700 << 10))).Valid();
    }

    [Fact]
    public void A_link_in_a_mounted_directory_is_not_followed()
    {
        TestSystem.RequireUnix(TestSystem.Links);
        var directory = Directory.CreateTempSubdirectory("gossip-compose-");
        try
        {
            File.WriteAllText(Path.Combine(directory.FullName, "compose.yaml"), "services: {a: {image: a, volumes: ['.:/a:ro']}}");
            Directory.CreateSymbolicLink(Path.Combine(directory.FullName, "loop"), directory.FullName);
            Assert.Contains("contains the link loop", Assert.Single(Converted.Of(new DiskFiles(), [directory.FullName]).Errors));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("project-keys", "")]
    [InlineData("service-keys", "services.")]
    public void The_manual_lists_every_key(string marker, string prefix) => Manual.AssertTable("compose.md", marker,
        from key in ComposeKeys.All
        where key.Path.StartsWith("services.") == prefix.Length > 0
        select new KeySupport(key.Path[prefix.Length..], key.Support, char.ToUpperInvariant(key.Note[0]) + key.Note[1..]));
}
