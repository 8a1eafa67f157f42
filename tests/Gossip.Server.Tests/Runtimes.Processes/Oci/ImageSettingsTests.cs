using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>How a manifest and an image's configuration combine.</summary>
public sealed class ImageSettingsTests
{
    const string Passwd = "# users\nroot:x:0:0::/root:\r\nbroken\napp:x:101:102::/home/app:\n7:x:0:0::/seven:\nhuge:x:4294967296:0::/:\n";
    const string Groups = "root:x:0:\napp:x:102:\nlogs:x:4:application,app\nstaff:x:50:application\n";

    [Theory]
    [InlineData("", null, null, "0:0 0 /root")]
    [InlineData("app", null, null, "101:102 102,4 /home/app")]
    [InlineData("101", null, null, "101:102 102,4 /home/app")]
    [InlineData("app:staff", null, null, "101:50 50,4 /home/app")]
    [InlineData("app:", null, null, "101:102 102,4 /home/app")]
    [InlineData(":50", null, null, "0:50 50 /root")]
    [InlineData("65532:65532", null, null, "65532:65532 65532 /")]
    [InlineData("7", null, null, "7:0 0 /")] // a number is never a name
    [InlineData("app:staff", 1000L, null, "1000:0 0 /")]
    [InlineData("unknown", 101L, null, "101:102 102,4 /home/app")]
    [InlineData("app:unknown", null, 9L, "101:9 9,4 /home/app")]
    public void The_user_is_the_manifests_or_the_images(string image, long? user, long? group, string expected)
    {
        var found = ImageUser.Resolve(image, new SecuritySettings { RunAsUser = user, RunAsGroup = group }, Passwd, Groups);

        Assert.Equal(expected, $"{found.User}:{found.Group} {string.Join(',', found.Groups)} {found.Home}");
    }

    [Theory]
    [InlineData("nobody", false, "user 'nobody'")]
    [InlineData("app:nobody", false, "group 'nobody'")]
    [InlineData("4294967296", false, "user '4294967296'")]
    [InlineData("huge", false, "user 'huge'")]
    [InlineData("-1", false, "user '-1'")]
    [InlineData("", true, "would run as root")]
    [InlineData("00:5", true, "would run as root")]
    [InlineData("app", true, "non-numeric")]
    public void A_user_that_is_unknown_or_may_be_root_is_rejected(string image, bool runAsNonRoot, string expected)
    {
        var error = Assert.Throws<CreateError>(() => ImageUser.Resolve(image, new() { RunAsNonRoot = runAsNonRoot }, Passwd, Groups));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", "entry $(A) cmd")]
    [InlineData("own", "", "own")]
    [InlineData("", "$(A) $$(A) $(IMAGE)", "entry $(A) pod $(A) $(IMAGE)")]
    [InlineData("$(A)", "arg", "pod arg")]
    public void Command_and_args_replace_entrypoint_and_cmd(string command, string args, string expected)
    {
        var image = new ImageSettings("", ["entry", "$(A)"], ["cmd"], ["A=image", "IMAGE=a=b", "NOVALUE"], "app", "", []);
        var spec = new ContainerSpec("main", "", [.. Words(command)], [.. Words(args)], [], "", [], Resources.Zero, Resources.Zero);
        var found = ImageCommand.Of(spec, new ContainerStart("main", 0, [new("A", "pod")], []), image, "web", "/root");

        Assert.Equal((expected, "/app"), (string.Join(' ', found.Arguments), found.Directory));
        Assert.Equal(["A=pod", "IMAGE=a=b", "HOSTNAME=web", "HOME=/root"], found.Variables.Skip(1).Select(one => $"{one.Key}={one.Value}"));

        static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    [Theory]
    [InlineData("SIGQUIT", 3)]
    [InlineData("winch", 28)]
    [InlineData("2", 2)]
    [InlineData("SIGPWR", 30)]
    [InlineData("SIGRTMIN+3", 37)]
    [InlineData("RTMAX-1", 63)]
    [InlineData("", 15)]
    [InlineData("SIGNONE", 15)]
    [InlineData("-9", 15)]
    public void A_stop_signal_is_a_name_or_a_number(string signal, int expected) => Assert.Equal(expected, Libc.NumberOf(signal));

    [Fact]
    public void A_dropped_capability_stays_dropped_when_all_are_added()
    {
        var kept = Capabilities.Of(new SecuritySettings { AddCapabilities = ["ALL"], DropCapabilities = ["CHOWN"] });

        Assert.Equal((false, true), (kept.Contains("CAP_CHOWN"), kept.Contains("CAP_KILL") || !Environment.IsPrivilegedProcess));
    }
}
