using System.Globalization;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;

namespace Gossip.Runtimes.Processes.Isolation;

/// <summary>
/// An isolated container that was started by a node of data format 1, which used unshare. runc does not know it, so commands and exec
/// probes enter it through nsenter until it restarts.
/// </summary>
static class PreRuncContainer
{
    const string JoinGroups = """for group in $0; do echo $$ >"$group/cgroup.procs" || exit 126; done; exec "$@" """;
    const string InDirectory = """cd "$0" && exec "$@" """;

    static readonly string? Nsenter = InstalledPrograms.Find("nsenter");

    public static bool Is(ContainerProcess container) => container.Group is not null && !ContainerConfig.IsIn(container.Folder);

    /// <summary>The command line that runs a command in the container, with the container's user and capabilities.</summary>
    /// <exception cref="StartError">A tool is missing, or the container has just ended.</exception>
    public static IReadOnlyList<string> Exec(IEnumerable<string> command, ContainerSpec spec, ContainerProcess container, long? fsGroup)
    {
        if (Nsenter is null || Privileges.Setpriv is null)
            throw new StartError(StartError.NotFound, "running a command in this container needs nsenter and setpriv: install util-linux");
        var pid = container.Group!.First ?? throw new StartError(StartError.NotFound, "the container has ended");
        return
        [
            ContainerShell.ShellPath, "-c", JoinGroups, string.Join(' ', container.Group.Folders.Where(Directory.Exists)),
            Nsenter, "--target", pid.ToString(CultureInfo.InvariantCulture), "--mount", "--uts", "--ipc", "--net", "--pid",
            Privileges.Setpriv, .. SetprivOptions(spec.Security, fsGroup),
            ContainerShell.ShellPath, "-c", InDirectory, IsolatedContainer.DirectoryOf(spec, container.Folder), .. command,
        ];
    }

    static IEnumerable<string> SetprivOptions(SecuritySettings security, long? fsGroup)
    {
        if (!security.Privileged && !security.AddCapabilities.Contains("ALL", StringComparer.OrdinalIgnoreCase))
            yield return "--bounding-set=-all"
                + string.Concat(Capabilities.Of(security).Select(name => $",+{name["CAP_".Length..].ToLowerInvariant()}"));
        if (!security.Privileged) yield return "--inh-caps=-all";
        if (security.RunAsUser is { } user) yield return FormattableString.Invariant($"--reuid={user}");
        yield return FormattableString.Invariant($"--regid={security.RunAsGroup ?? 0}");
        var groups = fsGroup is { } owner ? security.Groups.Add(owner) : security.Groups;
        yield return groups.IsEmpty ? "--clear-groups" : $"--groups={string.Join(',', groups)}";
        if (security.NoNewPrivileges) yield return "--no-new-privs";
    }
}
