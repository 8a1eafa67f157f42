using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Oci;
using Gossip.Runtimes.Oci.Shim;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests.Oci;

/// <summary>The runtime contract over images, with a data directory of the test's own.</summary>
public abstract class OciContract : PodPolicyContract
{
    readonly DirectoryInfo data;

    protected OciContract()
    {
        if (this is not OciCurrentRuncTests) FullRun.Require(FullRun.SecondVersion);
        Assert.SkipUnless(Environment.IsPrivilegedProcess && File.Exists(Runc), $"needs root and {Runc}: run scripts/install-test-tools");
        data = Directory.CreateTempSubdirectory("gossip-oci-");
        Images = new DirectoryImages($"{Data}/layers");
    }

    protected string Data => data.FullName;
    protected virtual string? Runc => IsolationTools.Runc;
    protected override bool NestsCgroups => true;
    private protected DirectoryImages Images { get; }
    private protected ConcurrentQueue<NodeCondition> Conditions { get; } = [];
    protected RuntimeFacts Facts { get; private set; } = null!;

    protected override IPodRuntime Create()
    {
        Facts = new RuntimeFacts(Data, NodeId.Of(data.Name), NodeAddress.V4(0x7F000001, 0), [], _ => { })
        {
            Images = Images,
            SetCondition = Conditions.Enqueue,
        };
        return OciRuntime.TryCreate(Facts, Runc, Policy) ?? throw new InvalidOperationException(Conditions.Last().Message);
    }

    private protected override ContainerSpec Shell(string name, string script) =>
        Of(DirectoryImages.Busybox, name) with { Command = ["sh", "-c", script.Replace("$", "$$", StringComparison.Ordinal)] };

    private protected static ContainerSpec Of(string image, string name = "main") =>
        new(name, image, [], [], [], "", [], Resources.Zero, Resources.Zero);

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Assert.All(Directory.GetFileSystemEntries($"{Data}/oci"), left => Assert.Equal(ContainerShim.Name, Path.GetFileName(left)));
        Assert.DoesNotContain(Data, await File.ReadAllTextAsync("/proc/self/mountinfo"), StringComparison.Ordinal);
        Assert.Empty(IsolationTools.FindGroups($"{Data}/oci")!.Pods());
        Assert.Empty(Images.Users);
        data.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }
}
