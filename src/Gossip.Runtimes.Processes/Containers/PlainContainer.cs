using System.Globalization;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>
/// A container as a plain process of the machine. Its mounts cannot appear where the manifest says, so they appear
/// below a directory of its own: <c>/data</c> is <c>$GOSSIP_ROOT/data</c>, in isolated pods as well, where the variable is empty.
/// </summary>
static class PlainContainer
{
    const string SetScore = $"""echo "$0" 2>/dev/null >{OomScores.OwnFile}; exec "$@" """;

    /// <exception cref="StartError">It cannot be started here.</exception>
    public static async Task StartAsync(ContainerStart asked, ContainerSpec spec, ContainerFolder folder, ProcessPod pod)
    {
        var variables = PodEnvironment.Build(pod.Launch, asked, folder.Path, folder.RootPath);
        CleanStart.AddAliases(variables);
        var directory = Directory(spec, folder);
        string[] words = [.. OwnProgram.Resolve([Expansion.Expand(spec.Command[0], variables)])];
        var privileges = Privileges.Plain(spec.Security);
        CheckInlineFiles(spec);
        OwnerOnly.CreateFolder(folder.RootPath);
        foreach (var mount in spec.Mounts)
        {
            if (InlineFiles.IsRelative(mount)) Copy(pod.Volumes.Source(mount), $"{folder.WorkPath}/{InlineFiles.PathOf(mount)}");
            else Link($"{folder.RootPath}/{mount.Path.Trim('/')}", pod.Volumes.Source(mount), mount);
        }

        // The program may be one of the files that were just copied.
        var program = Executable.Find(words[0], variables["PATH"], directory);
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(folder.RootPath + spec.MessagePath)!);
        var command = CleanStart.Of([program, .. words[1..], .. ContainerShell.Arguments(spec, variables)], variables);
        await ContainerShell.StartPlainAsync(
            folder, asked.Attempt, [.. privileges, .. command], directory, folder.Input(spec), variables, PodLease.Of(pod),
            OomScores.OfChild(pod.Launch.Template, spec)).ConfigureAwait(false);
    }

    /// <summary>The words before a command of <c>exec</c> that runc does not start, or it would inherit the node's score.</summary>
    public static string[] WithOomScore(ProcessPod pod, ContainerSpec spec) =>
        [ContainerShell.ShellPath, "-c", SetScore, OomScores.OfChild(pod.Launch.Template, spec).ToString(CultureInfo.InvariantCulture)];

    /// <exception cref="StartError">It does not exist.</exception>
    public static string Directory(ContainerSpec spec, ContainerFolder folder)
    {
        if (spec.WorkingDirectory is not { Length: > 0 } directory) return folder.WorkPath;
        if (!Path.IsPathRooted(directory)) throw new StartError(StartError.NotUsable, $"workingDir '{directory}' is not an absolute path");
        return System.IO.Directory.Exists(directory)
            ? directory
            : throw new StartError(StartError.NotUsable, $"workingDir '{directory}' is not a directory on this node");
    }

    /// <summary>
    /// What it wrote since it started into the file for its last words: below its own root, like its mounts, or where the manifest
    /// says, which any process of the machine may write to. It runs as the node's user, so it has the node read nothing that it may not.
    /// </summary>
    public static string LastWords(ContainerSpec spec, ContainerFolder folder, WallTime startedAt)
    {
        // A container that an earlier release started has its working directory as its root.
        var root = System.IO.Directory.Exists(folder.RootPath) ? folder.RootPath : folder.WorkPath;
        foreach (var path in (ReadOnlySpan<string>)[root + spec.MessagePath, spec.MessagePath])
            if (new DateTimeOffset(File.GetLastWriteTimeUtc(path)).ToUnixTimeMilliseconds() >= startedAt.UnixMilliseconds
                && MessageFile.ReadEnd(path) is { Length: > 0 } said) return said;
        return "";
    }

    /// <summary>Outside its own directory, a file would have to be written among the machine's, where other pods would see it.</summary>
    static void CheckInlineFiles(ContainerSpec spec)
    {
        foreach (var mount in spec.Mounts.Where(mount => mount.Volume == InlineFiles.Volume))
        {
            var remedy = !InlineFiles.IsRelative(mount) ? "use a relative path"
                : spec.WorkingDirectory.Length > 0 ? "set no working directory"
                : null;
            if (remedy is null) continue;
            var path = InlineFiles.PathOf(mount);
            throw new StartError(StartError.NotUsable, $"a plain process can have files only in its own directory: {remedy} for '{path}'");
        }
    }

    /// <summary>A link would not do, because programs look for their other files beside its target. The copy keeps the mode.</summary>
    static void Copy(string source, string path)
    {
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.Delete(path); // The last attempt's copy is read-only.
        File.Copy(source, path);
    }

    static void Link(string link, string target, VolumeMount mount)
    {
        var old = new FileInfo(link);
        if (old.LinkTarget is not null) old.Delete();
        else if (Path.Exists(link)) throw new StartError(StartError.NotUsable, $"mountPath '{mount.Path}': '{link}' is in the way");
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        File.CreateSymbolicLink(link, target);
    }
}
