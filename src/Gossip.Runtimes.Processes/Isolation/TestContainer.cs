using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>Runs one container with the namespaces, cgroups, mounts and seccomp filter of a real one, to see whether that works.</summary>
/// <param name="configure">Mounts the container's root, and returns the result of <see cref="Config"/>.</param>
/// <param name="exitCode">With which the container's program ends.</param>
sealed class TestContainer(Func<ContainerFolder, PodMemory, Cgroup, JsonObject> configure, int exitCode = 0)
{
    public const string Name = "trial";

    /// <summary>Leaves room for the remedy in a node condition.</summary>
    const int MaxErrorLength = 500;

    /// <summary>It takes 30 ms, and seconds under emulation. A runc that hangs must not keep the node from starting.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    static readonly Resources Limits = Resources.Zero with { Memory = new Bytes(256 << 20) };

    /// <summary>Runs the machine's shell, as a process pod does.</summary>
    public static TestContainer OfProcess { get; } = new((folder, memory, group) =>
    {
        var layer = memory.NewLayer(Name);
        var mounts = new ContainerRoot(folder, [], layer).MakeForTest(memory.Shared);
        layer.Mount();
        return Config([ContainerShell.ShellPath, "-c", ":"], layer.Root, mounts, group, isImage: false);
    });

    public static JsonObject Config(string[] command, string root, JsonArray mounts, Cgroup group, bool isImage)
    {
        var spec = new ContainerSpec(Name, "", [], [], [], "", [], Resources.Zero, Limits);
        var variables = new Dictionary<string, string>();
        return ContainerConfig.Build(spec, volumes: null, command, variables, (root, mounts), [], group.Path, isImage);
    }

    public IsolationSupport Run(string runc)
    {
        // Not in the system's temporary folder: a node that is killed meanwhile must leave nothing there.
        var folder = new ContainerFolder($"/run/gossip-trial-{Guid.NewGuid():N}");
        if (IsolationTools.FindGroups(folder.Path) is not { } groups)
            return IsolationSupport.Failed("isolating pods needs cgroups; mount them at /sys/fs/cgroup");
        var group = groups.Group(Name);
        try
        {
            group.Create();
            group.Limit(Resources.Zero, Limits);
            var missing = group.MissingControllers(); // now, because runc removes the group
            if (Run(runc, folder, group) is { Length: > 0 } error) return Failed(runc, error);
            return new IsolationSupport(null, missing) { IsInContainer = CgroupRoot.IsNested };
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

    string Run(string runc, ContainerFolder folder, Cgroup group)
    {
        OwnerOnly.CreateFolder(folder.Path);
        var memory = new PodMemory(new PodFolder(folder.Path));
        memory.Mount();
        ContainerConfig.Write(folder, configure(folder, memory, group));
        string[] command = [runc, "--root", memory.StateOf(Name), "run", "--bundle", folder.Path, Name];
        var problem = IsolationTools.RunAsync(command, "", Timeout).GetAwaiter().GetResult();
        return problem == new ProgramResult(runc, exitCode, "", "").Problem ? "" : problem;
    }

    static IsolationSupport Failed(string runc, string error)
    {
        var shortened = error[..Math.Min(error.Length, MaxErrorLength)].ReplaceLineEndings(" ").TrimEnd('.');
        var problem = $"a test container did not run with {runc}: {shortened}";
        return IsolationSupport.Failed(problem) with { Fix = IsolationAdvice.OfThisMachine() };
    }
}
