using System.Collections.Immutable;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>With which rights a plain process runs, given away by <c>setpriv</c> in the moment before it begins.</summary>
static class Privileges
{
    public static string? Setpriv { get; } = InstalledPrograms.Find("setpriv");

    /// <summary>What stands before the command. It stays what the node is: nothing can be added, and only so much taken.</summary>
    /// <exception cref="StartError">It asks for what cannot be.</exception>
    public static ImmutableArray<string> Plain(SecuritySettings security)
    {
        var isRoot = Environment.IsPrivilegedProcess;
        CheckNonRoot(security, isRoot);
        if (security.RunAsUser is { } user && user != Libc.UserId)
            throw Refused("runAsUser", $"is {user}, and the node runs as user {Libc.UserId}");
        if (security.RunAsGroup is { } group && group != Libc.GroupId)
            throw Refused("runAsGroup", $"is {group}, and the node runs as group {Libc.GroupId}");
        if (security.ReadOnlyRoot) throw Refused("readOnlyRootFilesystem", "is set, and the pod sees the machine's own files");
        if (security.Privileged && !isRoot) throw Refused("privileged", "is set, and the node is not root");
        if (!security.AddCapabilities.IsDefaultOrEmpty && !isRoot) throw Refused("capabilities.add", "is set, and the node is not root");
        if (!security.NoNewPrivileges) return [];
        return Setpriv is { } program
            ? [program, "--no-new-privs"]
            : throw Refused("allowPrivilegeEscalation", "is false, which needs `setpriv`: install util-linux");
    }

    /// <exception cref="StartError">It would run as root, and must not.</exception>
    public static void CheckNonRoot(SecuritySettings security, bool isRoot)
    {
        if (security.RunAsNonRoot && isRoot)
            throw new StartError(
                StartError.Invalid, "securityContext.runAsNonRoot: the container would run as root; give it a `runAsUser` other than 0");
    }

    static StartError Refused(string field, string why) => new(StartError.Invalid,
        $"securityContext.{field} {why}: an unisolated process cannot honour it. "
        + "Isolated pods can: run the node as root, with --process-isolation namespaces");
}
