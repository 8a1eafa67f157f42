using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Oci.Shim;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci;

/// <summary>The runtime's self-test: an image of one file, which like any image needs nothing of the machine's own files.</summary>
static class ImageSelfTest
{
    const int Executable = 0b111_101_101; // 755

    /// <summary>The shim serves as the image's program. It is static, and exits with this code when it has nothing to run.</summary>
    const int ShimExitCode = 126;

    static readonly Lazy<IsolationSupport> machine = new(() => Run(IsolationTools.Runc));

    /// <summary>For the machine's own runc, it runs once per process.</summary>
    public static IsolationSupport SupportOf(string? runc) => runc == IsolationTools.Runc ? machine.Value : Run(runc);

    static IsolationSupport Run(string? runc)
    {
        using var program = ContainerShim.Open(RuntimeInformation.OSArchitecture);
        if (program is null) return IsolationTools.SupportOf(runc);
        var container = new TestContainer((_, memory, group) => Configure(program, memory, group), ShimExitCode);
        return IsolationTools.Check(runc, container);
    }

    static JsonObject Configure(Stream program, PodMemory memory, Cgroup group)
    {
        var layer = memory.NewLayer(TestContainer.Name);
        var path = $"/{ContainerShim.Name}";
        using (var file = File.Create(layer.Upper + path)) program.CopyTo(file);
        VolumeCalls.Chmod(layer.Upper + path, Executable);
        Overlay.Mount(layer.Root, [layer.Upper], scratch: layer.Work);
        var mounts = new JsonArray([.. ImageMounts.Kernels(isPrivileged: false, memory.Shared)]);
        return TestContainer.Config([path, "/pid", "/nothing"], layer.Root, mounts, group, isImage: true);
    }
}
