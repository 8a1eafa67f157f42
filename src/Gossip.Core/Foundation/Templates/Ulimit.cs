using System.Globalization;

namespace Gossip.Core.Templates;

/// <summary>A resource limit of a container's processes, as in setrlimit(2). -1 stands for no limit.</summary>
readonly record struct Ulimit(string Name, long Soft, long Hard)
{
    /// <summary>An annotation's key is this and a container's name. Its value is a list such as <c>nofile=1024:4096,core=0:0</c>.</summary>
    public const string Prefix = "ulimits.gossip.dev/";

    /// <summary>
    /// In the kernel's order. Those of scheduling priority follow and are left out: with them a container could starve the machine.
    /// </summary>
    public static readonly string[] Names =
        ["cpu", "fsize", "data", "stack", "core", "rss", "nproc", "nofile", "memlock", "as", "locks", "sigpending", "msgqueue"];

    public bool IsValid => Names.Contains(Name) && Soft >= -1 && Hard >= -1 && (ulong)Soft <= (ulong)Hard;

    public static IEnumerable<Ulimit> Of(Labels annotations, string container) =>
        ContainerAnnotations.Split(annotations[Prefix + container]).Select(Read).OfType<Ulimit>().DistinctBy(limit => limit.Name);

    public static Ulimit? Read(string text) => text.Split('=', ':') is [var name, var first, var second]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var soft)
        && long.TryParse(second, CultureInfo.InvariantCulture, out var hard)
        && new Ulimit(name, soft, hard) is { IsValid: true } limit
            ? limit
            : null;
}
