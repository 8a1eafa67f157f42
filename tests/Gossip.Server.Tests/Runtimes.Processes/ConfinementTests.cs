using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Tests.Oci;

namespace Gossip.Runtimes.Processes.Tests;

public sealed class ConfinementTests
{
    const int Internet6 = 10, Alg = 38, Nfc = 39, Vsock = 40, Xdp = 44;

    [Fact]
    public void The_filter_denies_the_sockets_that_containerd_denies()
    {
        var conditions = Rules("socket").Select(rule => rule["args"]![0]!).ToList();
        bool Allows(int family) => conditions.Exists(one => (string)one["op"]! switch
        {
            "SCMP_CMP_LT" => family < (int)one["value"]!,
            "SCMP_CMP_EQ" => family == (int)one["value"]!,
            _ => family != (int)one["value"]!,
        });

        Assert.Equal([Internet6, Nfc, Xdp], ((int[])[Internet6, Alg, Nfc, Vsock, Xdp]).Where(Allows));
    }

    [Theory]
    [InlineData("process_vm_readv", true)]
    [InlineData("vmsplice", true)]
    [InlineData("futex_wake", true)]
    [InlineData("mseal", true)]
    [InlineData("io_uring_setup", false)]
    [InlineData("mount", false)]
    public void The_filter_allows_the_calls_that_containerd_allows(string call, bool isAllowed) =>
        Assert.Equal(isAllowed, Rules(call).Any());

    [Theory]
    [InlineData(true, "", false, null, AppArmor.Name)]
    [InlineData(true, "", false, "strict", "strict")]
    [InlineData(true, "", false, "unconfined", null)]
    [InlineData(true, "", true, null, null)]
    [InlineData(true, "no parser", false, null, null)]
    [InlineData(false, "", false, "strict", null)]
    public void A_container_gets_a_profile_where_AppArmor_is_on(bool isOn, string problem, bool privileged, string? asked, string? given) =>
        Assert.Equal(given, new AppArmor(isOn, problem).ProfileOf(new() { Privileged = privileged, AppArmorProfile = asked }));

    [Fact]
    [SystemTest]
    public async Task The_AppArmor_profile_compiles()
    {
        var parser = InstalledPrograms.Find("apparmor_parser");
        Assert.SkipWhen(parser is null, "needs apparmor_parser: run scripts/install-test-tools");

        Assert.Equal("", await IsolationTools.RunAsync([parser, "--skip-kernel-load", "--skip-cache"], AppArmor.Profile));
    }

    [Fact]
    public void The_HOSTNAME_of_an_image_wins()
    {
        var spec = new ContainerSpec("main", "image", ["app"], [], [], "", [], Resources.Zero, Resources.Zero);
        var image = DirectoryImages.NoSettings with { Environment = ["HOSTNAME=0.0.0.0"] };

        Assert.Equal("0.0.0.0", ImageCommand.Of(spec, ContainerStart.Bare("main", 0), image, "web", "/").Variables["HOSTNAME"]);
    }

    static IEnumerable<JsonNode> Rules(string call) => SeccompProfile.For(new HashSet<string>())["syscalls"]!.AsArray()
        .OfType<JsonNode>().Where(rule => rule["names"]!.AsArray().Any(name => (string?)name == call));
}
