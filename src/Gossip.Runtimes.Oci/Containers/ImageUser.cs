using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Templates;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Containers;

/// <summary>As whom a container runs: the manifest's settings over the image's, with names looked up in the image's own files.</summary>
/// <param name="Groups">Supplementary. They include <paramref name="Group"/>, or a setgid program could shed it.</param>
sealed record ImageUser(long User, long Group, ImmutableArray<long> Groups, string Home)
{
    const int MaxFileLength = 10 << 20;

    /// <exception cref="CreateError">The user is unknown, or not allowed.</exception>
    public static ImageUser Resolve(string imageUser, SecuritySettings security, OpenFile root, params string[] moreGroups) =>
        Resolve(imageUser, security, Read(root, "/etc/passwd"), Read(root, "/etc/group"), moreGroups);

    /// <param name="imageUser"><c>USER</c> or <c>USER:GROUP</c>, each a name or a number; empty for root.</param>
    public static ImageUser Resolve(
        string imageUser, SecuritySettings security, string passwd, string groupFile, params string[] moreGroups)
    {
        // As in Kubernetes, runAsUser replaces the image's group too.
        var parts = (security.RunAsUser?.ToString(CultureInfo.InvariantCulture) ?? imageUser).Split(':', 2);
        var (userName, groupName) = (parts[0].Length > 0 ? parts[0] : "0", parts.ElementAtOrDefault(1) ?? "");
        var number = Id(userName);
        if (security.RunAsNonRoot && number is null or 0)
        {
            throw new CreateError(CreateError.InvalidConfig, number == 0 || userName == "root"
                ? "container has runAsNonRoot and would run as root: set runAsUser"
                : $"container has runAsNonRoot and its image has the non-numeric user ({userName}), which may be root: set runAsUser");
        }

        // name:password:uid:gid:comment:home:shell, and name:password:gid:members
        var account = Rows(passwd).FirstOrDefault(row => number is null ? row[0] == userName : Id(row[2]) == number);
        var groups = Rows(groupFile).ToList();
        var user = number ?? Id(account?[2]) ?? Root(userName) ?? throw Unknown("user", userName, "/etc/passwd", "runAsUser");
        long GroupOf(string name) => Id(name) ?? Id(groups.Find(row => row[0] == name)?[2]) ?? Root(name)
            ?? throw Unknown("group", name, "/etc/group", "runAsGroup");
        var group = security.RunAsGroup ?? (groupName.Length == 0 ? Id(account?.ElementAtOrDefault(3)) ?? 0 : GroupOf(groupName));
        var memberships = groups.Where(row => account is not null && row.Length > 3 && row[3].Split(',').Contains(account[0]))
            .Select(row => Id(row[2])!.Value).Concat(moreGroups.Select(GroupOf));
        var home = account?.ElementAtOrDefault(5) is { Length: > 0 } directory ? directory : "/";
        return new ImageUser(user, group, [.. memberships.Prepend(group).Concat(security.Groups).Distinct()], home);
    }

    /// <summary>Null for a name, and for a number so large that it would wrap around, possibly to root.</summary>
    static long? Id(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    static long? Root(string name) => name == "root" ? 0 : null;

    static IEnumerable<string[]> Rows(string text) => text.Split('\n', StringSplitOptions.TrimEntries)
        .Where(line => !line.StartsWith('#')).Select(line => line.Split(':')).Where(row => row.Length > 2 && Id(row[2]) is not null);

    static CreateError Unknown(string what, string name, string file, string field) => new(CreateError.Failed,
        $"the image's {what} '{name}' is neither in its {file} nor a number up to {int.MaxValue}: correct the image, or set {field}");

    /// <summary>runc reads these files too, and would hang on a pipe.</summary>
    static string Read(OpenFile root, string path)
    {
        using var file = root.Find(path);
        if (file is null) return "";
        if (file is not { Type: FileType.Regular, Length: <= MaxFileLength })
            throw new CreateError(CreateError.Failed, $"the image's {path} is not a regular file of at most {MaxFileLength >> 20} MiB");
        using var reader = new StreamReader(file.OpenRead());
        return reader.ReadToEnd();
    }
}
