namespace Gossip.EndToEnd.Machines;

/// <summary>The Debian package's postinst, with this build as the new program. scripts/test-vm runs it under the real systemd.</summary>
[SystemTest]
public sealed class PackageUpgradeTests
{
    const string Unit = "/etc/systemd/system/gossip.service", DropIn = $"{Unit}.d/override.conf";

    /// <summary>The node counts as running while /run/active exists. A shell stands in for systemd's quoting and variables.</summary>
    const string Systemctl = $$"""
        #!/bin/sh
        echo "$*" >>/var/log/systemctl
        check=/run/systemd/system/gossip-check.service
        case "$*" in
          cat*) for file in {{Unit}} {{DropIn}}; do [ ! -e $file ] || { echo "# $file"; cat $file; echo; }; done ;;
          *is-active*) test -e /run/active ;;
          start*)
            eval "$(sed -n 's/^Environment=/export /p' $check)"
            eval "$(sed -n 's/^ExecStart=//p' $check)" 2>"$(sed -n 's/^StandardError=file://p' $check)" ;;
        esac
        """;

    [Fact]
    public async Task A_node_is_restarted_only_with_options_that_the_new_program_accepts()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0], hasSystemd: true);
        await machine.OkAsync($"""
            mkdir -p /run/usr {Unit}.d; ln -s /var/lib/program/gossip /run/usr/gossip
            mount -t overlay -o ro,lowerdir=/run/usr:/usr/bin none /usr/bin
            touch /run/active
            cat >/run/bin/systemctl <<'END'
            {Systemctl}
            END
            """);

        await WriteUnitAsync(""" "--legacy" "shared-images" """);
        var error = await ConfigureAsync(exitCode: 1, restarts: false);
        Assert.Contains("'--legacy'", error, StringComparison.Ordinal);
        Assert.Contains("dpkg --configure -a", error, StringComparison.Ordinal);

        await WriteUnitAsync(""" "--cpu" "much" """);
        Assert.Contains("--cpu", await ConfigureAsync(exitCode: 1, restarts: false), StringComparison.Ordinal);

        await WriteUnitAsync(""" "--label" "disk=ssd" """);
        await ConfigureAsync(exitCode: 0, restarts: true);

        await WriteAsync(DropIn, """
            [Service]
            Environment="OPTIONS=--legacy shared-images"
            ExecStart=
            ExecStart = /usr/bin/gossip run \
              # a comment
              --data /var/lib/gossip $OPTIONS
            """);
        Assert.Contains("'--legacy'", await ConfigureAsync(exitCode: 1, restarts: false), StringComparison.Ordinal);

        await machine.OkAsync("rm /run/active");
        Assert.Contains("'--legacy'", await ConfigureAsync(exitCode: 0, restarts: false), StringComparison.Ordinal);

        await WriteUnitAsync(""" "--legacy" "shared-images" """);
        await machine.OkAsync($"touch /run/active; echo 'Environment=OPTIONS=' >>{DropIn}");
        await ConfigureAsync(exitCode: 0, restarts: true);

        await WriteAsync(DropIn, "[Service]\nExecStart=\nExecStart=/usr/local/bin/start-node");
        Assert.Contains("systemctl restart gossip", await ConfigureAsync(exitCode: 0, restarts: false), StringComparison.Ordinal);

        Assert.Equal("", await machine.OkAsync("ls -d /var/lib/gossip /root/.config/gossip /run/gossip-* /run/systemd/system/* || true"));

        Task WriteAsync(string path, string text) => machine.OkAsync($"cat >{path} <<'END'\n{text}\nEND");

        Task WriteUnitAsync(string options) => WriteAsync(Unit, $"""
            [Unit]
            [Service]
            ExecStart="/usr/bin/gossip" "run" "--data" "/var/lib/gossip"{options}
            [Install]
            """);

        async Task<string> ConfigureAsync(int exitCode, bool restarts)
        {
            var script = await File.ReadAllTextAsync(Path.Combine(Releases.Repository, "packaging", "deb", "postinst"));
            await WriteAsync("/run/postinst", script);
            var (code, _, said) = await machine.RunAsync(": >/var/log/systemctl; sh /run/postinst configure 0.6.0");
            Assert.True(code == exitCode, $"It ended with {code}: {said}");
            Assert.Equal(restarts, (await machine.OkAsync("cat /var/log/systemctl")).Contains("restart", StringComparison.Ordinal));
            return said;
        }
    }
}
