using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>Runs one container with the namespaces, cgroups, overlay and seccomp filter that every isolated container needs.</summary>
static class TestContainer
{
    const string Name = "trial";

    /// <summary>Leaves room for the remedy in a node condition.</summary>
    const int MaxErrorLength = 600;

    /// <summary>It takes 30 ms, and seconds under emulation. A runc that hangs must not keep the node from starting.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public static IsolationSupport Run(string runc)
    {
        // Not in the system's temporary folder: a node that is killed meanwhile must leave nothing there.
        var folder = new ContainerFolder($"/run/gossip-trial-{Guid.NewGuid():N}");
        if (IsolationTools.FindGroups(folder.Path) is not { } groups)
            return IsolationSupport.Failed("isolating pods needs cgroups; mount them at /sys/fs/cgroup");
        var group = groups.Group(Name);
        try
        {
            group.Create();
            var missing = group.MissingControllers(); // now, because runc removes the group
            return Run(runc, folder, group) is { Length: > 0 } error ? Failed(runc, error) : new(null, missing);
        }
        catch (Exception error) when (error is VolumeError or IOException or UnauthorizedAccessException)
        {
            return Failed(runc, error.Message);
        }
        finally
        {
            group.KillAsync().GetAwaiter().GetResult();
            group.Remove();
            groups.RemoveEmpty();
            new PodFolder(folder.Path).Delete(note: null);
        }
    }

    static string Run(string runc, ContainerFolder folder, Cgroup group)
    {
        OwnerOnly.CreateFolder(folder.Path);
        var memory = new PodMemory(new PodFolder(folder.Path));
        memory.Mount();
        var layer = memory.NewLayer(Name);
        var mounts = new JsonArray(ContainerConfig.Mount("proc", "/proc", "proc", "nosuid"));
        var spec = new ContainerSpec(Name, "", [], [], [], "", [], Resources.Zero, Resources.Zero);
        string[] first = [ContainerShell.ShellPath, "-c", ":"];
        ContainerConfig.Write(folder, ContainerConfig.Build(
            spec, volumes: null, first, new Dictionary<string, string>(), (layer.Root, mounts), [], group.Path));
        layer.Mount();
        string[] command = [runc, "--root", memory.StateOf(Name), "run", "--bundle", folder.Path, Name];
        return IsolationTools.RunAsync(command, "", Timeout).GetAwaiter().GetResult();
    }

    static IsolationSupport Failed(string runc, string error) => IsolationSupport.Failed(
        $"a test container did not run with {runc}: " + error[..Math.Min(error.Length, MaxErrorLength)].ReplaceLineEndings(" "));
}
