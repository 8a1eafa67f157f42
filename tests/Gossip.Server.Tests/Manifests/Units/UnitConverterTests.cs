using System.Text;
using System.Text.Json.Nodes;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Units.UnitFiles;

namespace Gossip.Formats.Tests.Units;

public sealed class UnitConverterTests
{
    const string Protected = "/etc:ro /home:ro /mnt:ro /opt:ro /root:ro";

    [Theory]
    [InlineData("", "Deployment"), InlineData("Type=oneshot", "Job"), InlineData("Type=oneshot\nRemainAfterExit=on", "Deployment")]
    [InlineData("[X-Fleet]\nGlobal=true", "DaemonSet"), InlineData("Type=oneshot\n[X-Fleet]\nGlobal=yes", "DaemonSet")]
    public void A_service_becomes_one_workload(string more, string kind)
    {
        var converted = Service(more);
        Assert.Same(Assert.Single(converted.Objects), converted[kind, "web"]);
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("ExecStop=/bin/a 'open", "ExecStop: has a quote")]
    [InlineData("ExecStop=bin/a", "not an absolute path"), InlineData("ExecStop=--/bin/a", "not an absolute path")]
    [InlineData("ExecStop=/bin/date +%Y", "unsupported specifier %Y"), InlineData("ExecStart=/bin/b", "needs Type=oneshot")]
    [InlineData("Type=daemon", "not one of simple"), InlineData("Restart=sometimes", "not one of no, always")]
    [InlineData("RestartSec=soon", "not a time span"), InlineData("MemoryMax=x%", "not a size"), InlineData("CPUQuota=2", "percentage")]
    [InlineData("Environment=A=b c", "not NAME=value"), InlineData("EnvironmentFile=env", "absolute")]
    [InlineData("User=a b", "user's name")]
    [InlineData("IPAddressDeny=10.0.0.0/8", "only as 'any'"), InlineData("BindPaths=a:/b", "absolute paths")]
    [InlineData("RootDirectory=/srv", "is not supported"), InlineData("StateDirectory=../etc", "relative path")]
    [InlineData("ProtectSytem=strict", "not a known key"), InlineData("MemoryMax=50%", "cannot be a percentage")]
    [InlineData("SystemCallFilter=~@mounts", "a set such as"), InlineData("RestrictAddressFamilies=AF_NET", "address family")]
    [InlineData("IOWriteIOPSMax=/dev/sda 1", "is not supported"), InlineData("MemorySwapMax=0", "needs MemoryMax=")]
    [InlineData("StandardInput=socket", "file:"), InlineData("InaccessiblePaths=/proc/a", "cannot hide"), InlineData("LimitAS=2:1", "SOFT")]
    [InlineData("just words", "is not Key=value"), InlineData("[X-Fleet", "section header"), InlineData("RemainAfterExit=2", "yes or no")]
    public void A_mistake_is_reported_with_its_line(string line, string expected)
    {
        var error = Assert.Single(Service(line).Errors);
        Assert.StartsWith("web.service:3:", error);
        Assert.Contains(expected, error);
    }

    [Theory]
    [InlineData("Global=true\nMachineOf=db.service", "Global=true"), InlineData("Global=true\nMachineID=n1", "Global=true")]
    [InlineData("MachineOf=db.service\nConflicts=d*", "no machine could"), InlineData("Conflicts=[a", "pattern")]
    [InlineData("MachineID=n1 n2", "second machine"), InlineData("MachineMetadata=ssd", "key=value")]
    [InlineData("MachineOf=%H.service", "%H")]
    [InlineData("MachineOf=db.service\nReplaces=db.service", "pushes db.service away")]
    public void Placement_that_cannot_work_is_rejected(string rules, string expected) =>
        Assert.Contains(expected, Assert.Single(Service($"[X-Fleet]\n{rules}").Errors));

    [Theory]
    [InlineData("X-Own=always", "X-Own: has no effect"), InlineData("[Timer]\nOnCalendar=daily", "no [Timer] section")]
    [InlineData("ExecStop=/usr/bin/docker run --rm a", "outside the unit's pod"), InlineData("ExecStop=/bin/a >log", "/bin/sh -c")]
    [InlineData("[Unit]\nRequires=docker.service", "machine's own"), InlineData("[Unit]\nBindsTo=db.service", "waits for it")]
    [InlineData("[Unit]\nAfter=network.target", "belongs to the machine"), InlineData("[X-Fleet]\nConflicts=web", "matches no unit")]
    [InlineData("MemoryLow=50%", "has no effect"), InlineData("TasksMax=99%", "counts as 32440")]
    [InlineData("ProcSubset=all", "off already"), InlineData("AppArmorProfile=-web", "NOT enforced")]
    [InlineData("DeviceAllow=/dev/sda r", "does not have"), InlineData("ReadWritePaths=/sys/a", "has no effect for /sys/a")]
    [InlineData("[Unit]\nConditionCPUs=>1", "systemd-analyze")]
    public void What_has_no_effect_is_named(string more, string expected) =>
        Assert.Contains(expected, Assert.Single(Service(more).Valid().Warnings));

    [Theory]
    [InlineData("no", ""), InlineData("always", "0 1 124 134 143"), InlineData("on-success", "0 143")]
    [InlineData("on-failure", "1 124 134")]
    [InlineData("on-abnormal", "124 134"), InlineData("on-abort", "134")]
    [InlineData("always\nRestartPreventExitStatus=1 SIGABRT", "0 124 143")]
    [InlineData("on-failure\nSuccessExitStatus=FAILURE", "124 134"), InlineData("no\nRestartForceExitStatus=1", "1")]
    public void The_node_restarts_after_the_exits_that_systemd_would(string policy, string expected)
    {
        var json = Encoding.UTF8.GetBytes(Service($"Restart={policy}")["Deployment", "web"].Template().ToJsonString());
        var pod = Core.Templates.PodTemplateReader.TryRead(json, out _)!;
        Assert.Equal(expected, string.Join(' ', ((int[])[0, 1, 124, 134, 143])
            .Where(code => Core.Pods.RestartBackoff.Restarts(pod.Containers[0], pod.RestartPolicy, code))));
    }

    [Fact]
    public void Metadata_is_or_within_a_key_and_and_across_keys_in_both_spellings()
    {
        var workload =
            Service("[X-Fleet]\nMachineMetadata=\"zone=b\" disk=ssd\nX-ConditionMachineMetadata=zone=a ram>=8")["Deployment", "web"];
        var term = workload.Template().Below("spec", "affinity", "nodeAffinity")!.AsObject().Single().Value!["nodeSelectorTerms"]![0]!;
        Assert.Equal(
            ["ram Gt 7", "disk In ssd", "zone In a,b"],
            term["matchExpressions"]!.AsArray().Select(each =>
                $"{each!["key"]} {each["operator"]} {string.Join(',', each.Words("values"))}"));
    }

    [Fact]
    public void A_template_makes_an_application_for_each_instance_with_its_drop_ins()
    {
        var files = new MemoryFiles().Add("my-web@.service", "[Service]\nExecStart=/bin/old\nEnvironment=A=1 B=1")
            .Add("my-web@.service.d/10.conf", "[Service]\nExecStart=\nExecStart=/bin/new %n %N %p %i %I %j %f 5%% %H")
            .Add("my-web@.service.d/20.conf", "[Service]\nEnvironment=A=hidden").Add("my-.service.d/30.conf", "[Service]\nEnvironment=B=3")
            .Add(@"my-web@a-b\x2dc.service.d/20.conf", "[Service]\nEnvironment=A=2");
        var converted = Converted.Of(files, ["my-web@.service"], new ApplicationOptions { Instances = { "1", @"a-b\x2dc" } }).Valid();

        Assert.Equal("my-web-at-1", converted.Conversion.Applications[0].Name);
        var container = converted.Objects[1].Container();
        Assert.Equal(
            ["ExecStart=", "/bin/new", @"my-web@a-b\x2dc.service", @"my-web@a-b\x2dc", "my-web", @"a-b\x2dc", "a/b-c", "web", "/a/b-c",
                "5%%", "%H"],
            container.Words("args")[..11]);
        Assert.Equal(["2", "3"], container["env"]!.AsArray().Take(2).Select(variable => variable!["value"].AsText()));
        Assert.Contains("--instance 1", Assert.Single(Converted.Of(files, ["my-web@.service"]).Errors));
    }

    [Fact]
    public void Similar_names_get_different_objects()
    {
        string[] stems = ["web-1", "web@1", "web.1", "web_1", "Web-1", "web@1-", "_", new('a', 200), new('a', 201)];
        Assert.Equal(stems.Length, Convert([.. stems.Select(stem => ($"{stem}.service", Minimal))]).Valid().Objects.Length);
        Assert.Contains("rename one", Convert(("a@1.service", Minimal), ("a-at-1.service", Minimal)).Errors[0]);
    }

    [Fact]
    public void Objects_do_not_depend_on_the_order_of_applying()
    {
        var db = ("db.service", Minimal);
        var web = ("web.service", Minimal + "[Unit]\nAfter=db.service\nRequires=db.service\n[X-Fleet]\nMachineOf=db.service\nConflicts=w*");
        var later = Convert(Convert(db).Inventories, web);

        Assert.Empty(later.Warnings);
        Assert.Equal(Convert(web)["Deployment", "web"].ToJsonString(), later["Deployment", "web"].ToJsonString());
        var cycle = Convert(later.Inventories, ("db.service", Minimal + "[X-Fleet]\nMachineOf=web.service"));
        Assert.Contains("db.service:4:1: MachineOf: makes a cycle", Assert.Single(cycle.Errors));
    }

    [Fact]
    public void A_timer_and_its_service_are_one_application_in_either_order()
    {
        TestSystem.RequireUnix("time zone names without ICU");
        var (service, timer) =
            (("db.service", Minimal), ("night.timer", "[Timer]\nOnCalendar=Sat,Sun 2:30 Europe/Berlin\nUnit=db.service"));
        var together = Convert(service, timer);
        var expected = together["CronJob", "db"];

        Assert.Equal(("30 2 * * 0,6", "Europe/Berlin"),
            (expected.Below("spec", "schedule").AsText(), expected.Below("spec", "timeZone").AsText()));
        Assert.True(JsonNode.DeepEquals(expected, Convert(Convert(service).Inventories, timer)["CronJob", "db"]));
        Assert.True(JsonNode.DeepEquals(expected, Convert(together.Inventories, service)["CronJob", "db"]));
        Assert.Contains("neither applied nor beside it", Assert.Single(Convert(timer).Errors));
    }

    [Theory]
    [InlineData("OnBootSec=1min\nOnUnitActiveSec=1h 30m", "+60s/5400s"), InlineData("OnActiveSec=0", "+1s")]
    [InlineData("OnBootSec=5\nOnCalendar=\nOnCalendar=*-*~1\nOnCalendar=*:*:30", "*-*~1; *:*:30")]
    public void Times_that_cron_cannot_express_are_in_an_annotation(string times, string expected)
    {
        var cronJob = Convert(("a.service", Minimal), ("a.timer", $"[Timer]\n{times}"))["CronJob", "a"];
        Assert.Equal((expected, "0 0 30 2 *"), (cronJob.Annotation("gossip.dev/calendar"), cronJob.Below("spec", "schedule").AsText()));
    }

    [Fact]
    public void Only_OnUnitInactiveSec_counts_from_the_end_of_a_run()
    {
        static Converted Timer(string times) => Convert(("a.service", Minimal), ("a.timer", $"[Timer]\nOnBootSec=1\n{times}"));
        var inactive = Timer("OnUnitInactiveSec=5min");

        Assert.Empty(inactive.Warnings);
        Assert.Equal("+1s/300s", inactive["CronJob", "a"].Annotation("gossip.dev/calendar"));
        Assert.Equal("true", inactive["CronJob", "a"].Annotation("gossip.dev/repeat-from-end"));
        Assert.Empty(Timer("OnUnitActiveSec=5min")["CronJob", "a"].Annotation("gossip.dev/repeat-from-end"));
        Assert.Contains("remove one of them", Assert.Single(Timer("OnUnitActiveSec=1h\nOnUnitInactiveSec=5min").Errors));
    }

    [Theory]
    [InlineData("", "/dev/shm /etc /home /mnt /opt /root /run /srv /tmp /usr /var and the rest")]
    [InlineData("ProtectSystem=strict\nStateDirectory=a a/b", $"/dev/shm {Protected} /run:ro /srv:ro /tmp:ro /usr:ro /var:ro /var/lib/a")]
    [InlineData("ProtectSystem=full\nProtectHome=yes\nPrivateTmp=1\nReadWritePaths=/data /var/a",
        "/data /dev/shm /etc:ro /home:empty:ro /mnt /opt /root:empty:ro /run /srv /usr:ro /var /var/tmp:empty and the rest")]
    [InlineData("ReadOnlyDirectories=/ /var/b\nReadWriteDirectories=-/var/run/a\nInaccessiblePaths=/srv/b",
        $"/dev/shm {Protected} /run:ro /run/a /srv:ro /srv/b:empty:ro /tmp:ro /usr:ro /var:ro")]
    [InlineData("DynamicUser=yes\nBindReadOnlyPaths=/a:/b /dev/log:/z/dev/log",
        $"/b:ro {Protected} /run:ro /srv:ro /usr:ro /var:ro /var/tmp:empty /z/dev:empty")]
    [InlineData("ProtectSystem=yes\nProtectHome=read-only\nReadOnlyPaths=/var /srv/a /b\nReadWritePaths=/var/c",
        "/dev/shm /etc /home:ro /mnt /opt /root:ro /run /srv /srv/a:ro /tmp /usr:ro /var:ro /var/c")]
    [InlineData("ProtectHome=yes\nReadOnlyPaths=/home /root/a",
        "/dev/shm /etc /home:empty:ro /mnt /opt /root:empty:ro /run /srv /tmp /usr /var and the rest")]
    [InlineData("ProtectSystem=yes\nProtectHome=tmpfs\nTemporaryFileSystem=/srv:ro\nBindPaths=/root/a /srv/a",
        "/dev/shm /etc /home:empty:ro /mnt /opt /root:empty:ro /root/a /run /srv:empty:ro /srv/a /tmp /usr:ro /var and the rest")]
    [InlineData("ReadWritePaths=/data\nReadOnlyPaths=/data/keys",
        "/data /data/keys:ro /dev/shm /etc /home /mnt /opt /root /run /srv /tmp /usr /var and the rest")]
    public void A_unit_writes_to_its_machine_unless_it_asks_for_protection(string more, string expected)
    {
        var spec = Service(more)["Deployment", "web"].Template()["spec"]!;
        var container = spec["containers"]![0]!;
        var rest = spec.Parent.Below("metadata", "annotations", "gossip.dev/machine-root") is null ? "" : " and the rest";
        Assert.Equal(expected, string.Join(' ', container["volumeMounts"]!.AsArray().Zip(spec["volumes"]!.AsArray(), (mount, volume) =>
            $"{mount!["mountPath"]}{(volume!["emptyDir"] is null ? "" : ":empty")}{(mount["readOnly"] is null ? "" : ":ro")}")) + rest);
        Assert.Equal(more.Length > 0, container.Below("securityContext", "readOnlyRootFilesystem") is not null);
        Assert.Equal(more.Length > 0, spec.Below("nodeSelector", "gossip.dev/process-isolation") is not null);
    }

    [Theory]
    [InlineData("ProtectSystem=strict\nReadWritePaths=-/etc/a.conf /var/b -/run", "/etc/a.conf"), InlineData("BindPaths=-/a:/b", "/a")]
    [InlineData("ReadOnlyPaths=-/var/a", "/var/a"), InlineData("InaccessiblePaths=-/srv/a", "/srv/a")]
    [InlineData("ReadWritePaths=-/data -/var/needs-no-mount", "/data")]
    public void An_optional_path_that_would_be_created_is_named(string more, string path) =>
        Assert.Contains($"may create {path} as a directory", Assert.Single(Service(more).Valid().Warnings));

    [Theory, InlineData("PrivateNetwork=yes"), InlineData("IPAddressDeny=any")]
    public void A_service_without_a_network_gets_its_own_and_a_policy(string more)
    {
        var converted = Service(more).Valid();
        Assert.Null(converted["Deployment", "web"].Template().Below("spec", "hostNetwork"));
        Assert.Equal(
            "true", converted["Deployment", "web"].Template().Below("spec", "nodeSelector", "gossip.dev/network-policies").AsText());
        Assert.Equal(["Ingress", "Egress"], converted["NetworkPolicy", "web"]["spec"]!.Words("policyTypes"));
        Assert.Equal("true", converted["NetworkPolicy", "web"].Annotation("gossip.dev/offline"));
        Assert.Equal("Deployment", AppliedUnit.Of(converted.Inventories.Single())!.Workload.Kind);
    }

    [Fact]
    public void A_file_gives_the_same_objects_however_it_was_saved()
    {
        const string Text = "[Service]\nExecStart=/bin/echo é \\\n  b\nRestart=always\n";
        var commented = "; top\n\n [Service] \nExecStart = /bin/echo é \\\n# inside \\\n  b\n\tRestart=always";
        byte[][] variants =
        [
            [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Text.ReplaceLineEndings("\r\n"))], Encoding.UTF8.GetBytes(commented),
            [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Text)], Encoding.UTF8.GetBytes(Text.Replace('\n', '\r')),
        ];
        var expected = Converted.Of("a.service", Text).Valid().Conversion.ToYaml();
        Assert.All(variants, bytes =>
            Assert.Equal(expected, Converted.Of(new MemoryFiles().Add("a.service", bytes), ["a.service"]).Conversion.ToYaml()));
    }

    [Fact]
    public void Sizes_are_limited()
    {
        Assert.Contains("larger than 256 KiB", Service(new string('#', UnitSyntax.MaxLength)).Errors[0]);
        Assert.Contains("more than 2000 settings", Service(string.Concat(Enumerable.Repeat("Nice=1\n", UnitSyntax.MaxEntries))).Errors[0]);
        Assert.Contains("more than 32 KiB", Service($"ExecStop=/bin/a {new string('a', 40_000)}").Errors[0]);
    }

    /// <summary>Unit= and DefaultInstance= choose units, and have their own tests.</summary>
    [Fact]
    public void Every_supported_key_changes_the_objects()
    {
        string[] values = ["yes", "7", "0", "/x", "db.service", "a=b", "70%", "always", "oneshot", "mixed", "CAP_CHOWN", "null", "daily",
            "any", "closed", "no", "EPERM", "AF_UNIX", "invisible", "private"];
        foreach (var key in UnitKeys.All.Where(key => key.Support == Support.Supported).Select(key => key.Key.Split('.')))
        {
            // A memory limit implies MemorySwapMax=, which is an error without one.
            if (key[1] is "Unit" or "DefaultInstance" or "MemorySwapMax") continue;
            var beside = key[1] switch
            {
                "PIDFile" or "GuessMainPID" => "Type=forking\n",
                "IPAddressAllow" => "IPAddressDeny=any\n",
                "SystemCallErrorNumber" => "SystemCallFilter=~@mount\n",
                var name => name.EndsWith("DirectoryMode", StringComparison.Ordinal) ? $"{name[..^"Mode".Length]}=a\n" : "",
            };
            var plain = Objects(key[0], beside);
            var changes = values.Select(value => Objects(key[0], $"{beside}{key[1].Replace("*", "PathExists")}={value}"));
            // With an exception to its filter, a unit is rejected.
            if (key[1] == "IPAddressAllow") Assert.All(changes, Assert.Null);
            else Assert.True(changes.Any(changed => changed is not null && changed != plain), key[1]);
        }

        static string? Objects(string section, string line)
        {
            var start = line.StartsWith("ExecStart=", StringComparison.Ordinal) ? "" : "ExecStart=/bin/a";
            var files = new MemoryFiles().Add("a.timer", $"[Timer]\nOnCalendar=weekly\n{line}").Add("a.service",
                $"[Service]\nRestart=on-failure\nExecStop=/bin/a\n{start}\n[{section}]\n{line}");
            var conversion = Input.Conversion.Of(Input.InputFiles.Read([section == "Timer" ? "a.timer" : "a.service"], files), new(), []);
            return conversion.Diagnostics.Errors.Count > 0 ? null
                : string.Concat(conversion.Objects.Select(each => each.Root.ToJsonString()));
        }
    }

    /// <summary>SystemdTests compares the table with systemd's own list, which a pattern would satisfy unseen.</summary>
    [Fact]
    public void Only_hints_are_ignored_and_each_is_named()
    {
        var ignored = UnitKeys.All.Where(key => key.Support == Support.Warning).Select(key => key.Key).ToArray();
        Assert.DoesNotContain(ignored, key => key.EndsWith('*'));
        Assert.All(ignored, key => Assert.DoesNotMatch(
            @"^Service[.](Protect|Private|Restrict|Limit|Capabilit|Allowed|SystemCall[AEF]|.*(Paths|Directory|Credential)$)", key));
    }

    [Theory]
    [InlineData("daily", "Asia/Tokyo", "daily Asia/Tokyo"), InlineData("daily UTC", "Asia/Tokyo", "daily UTC")]
    [InlineData("daily", "Etc/UTC", "daily"), InlineData("@1900000000", "Asia/Tokyo", "@1900000000")]
    public void A_timer_has_the_zone_of_the_machine_that_applied_it(string time, string zone, string expected)
    {
        TestSystem.RequireUnix("time zone names without ICU");
        var files = new MemoryFiles().Add("a.service", Minimal).Add("a.timer", $"[Timer]\nOnCalendar={time}");
        var applied = Converted.Of(files, ["a.timer"], In(zone));
        Assert.Equal(expected, applied["CronJob", "a"].Annotation("gossip.dev/calendar"));
        Assert.Equal(expected, Convert(applied.Inventories, ("a.service", Minimal))["CronJob", "a"].Annotation("gossip.dev/calendar"));
    }

    [Theory, InlineData("JST-9"), InlineData("CET-1CEST,M3.5.0,M10.5.0/3")]
    public void A_zone_that_is_given_as_a_rule_is_not_taken_for_UTC(string zone)
    {
        var files = new MemoryFiles().Add("a.service", Minimal).Add("a.timer", "[Timer]\nOnCalendar=03:00");

        Assert.Contains($"'{zone}' is unknown", Assert.Single(Converted.Of(files, ["a.timer"], In(zone)).Errors));
        Assert.Empty(Converted.Of(files, ["a.service"], In(zone)).Errors);
    }

    [Fact]
    public void A_template_may_name_its_default_instance() =>
        Assert.NotNull(Convert(("a@.service", Minimal + "[Install]\nDefaultInstance=x"))["Deployment", "a-at-x"]);

    [Fact]
    public void The_manual_lists_every_key() => Manual.AssertTable("units.md", "keys", UnitKeys.All);

    [Fact]
    public void The_example_converts_without_a_warning()
    {
        var options = new ApplicationOptions { Instances = { "1", "2", "3" } };
        var converted = Converted.Of(new DiskFiles(), [Path.Combine(Manual.Repository, "examples", "units")], options).Valid();
        Assert.Equal((8, 0), (converted.Objects.Length, converted.Warnings.Length));
    }
}
