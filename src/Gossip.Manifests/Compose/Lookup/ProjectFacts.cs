using Gossip.Core.Ports;

namespace Gossip.Formats.Compose.Lookup;

/// <summary>
/// What a project's objects depend on, besides its files. A converter calls nobody, so the files are converted twice: once to collect
/// this, and again with the <see cref="ProjectFacts"/> that <see cref="ProjectLookup"/> has found.
/// </summary>
sealed class ProjectNeeds
{
    /// <summary>By name, each with the policy that counts: <c>always</c> if any service says so.</summary>
    public SortedDictionary<string, string> Images { get; } = new(StringComparer.Ordinal);

    /// <summary>The images that a service can also build.</summary>
    public SortedSet<string> Buildable { get; } = new(StringComparer.Ordinal);

    public bool HasTraefikLabels { get; set; }

    /// <summary>The shared networks of the services with Traefik labels. Another project's Traefik may be on one.</summary>
    public SortedSet<string> ProxyNetworks { get; } = new(StringComparer.Ordinal);

    public List<LocalFiles> Files { get; } = [];

    /// <summary>In bytes, of the claims for <see cref="Files"/> that have a limit.</summary>
    public Dictionary<string, long> Sizes { get; } = new(StringComparer.Ordinal);

    /// <summary>Known in the second conversion. They must be in their volumes before the objects are written.</summary>
    public List<DirectoryEdit> Edits { get; } = [];

    /// <summary>Single files that may be in a claim. One that became data stays so, whatever the local file looks like later.</summary>
    public HashSet<LocalFiles> WritableFiles { get; } = [];

    /// <summary>The mounts that are read-only copies, each with the claim that has its data if it was writable before.</summary>
    public HashSet<LocalFiles> ReadOnlyMounts { get; } = [];

    /// <summary>The claims that tie services to a machine, each with the workloads of those services.</summary>
    public SortedDictionary<string, List<string>> NodeClaims { get; } = new(StringComparer.Ordinal);

    /// <summary>Each claim that the project's file does not name, with a sentence that a node's name completes.</summary>
    public SortedDictionary<string, string> Places { get; } = new(StringComparer.Ordinal);
}

/// <summary>A directory or file of this machine that a volume starts with.</summary>
/// <param name="Source">Absolute.</param>
/// <param name="Name">For people, and the same in every checkout: <c>./data</c>.</param>
/// <param name="Claim">Empty for a read-only copy, of which each pod has its own.</param>
/// <param name="Path">Within the volume.</param>
sealed record LocalFiles(string Source, string Name, string Claim, string Path)
{
    public bool IsReadOnly => Claim.Length == 0;
}

/// <summary>What was sent to a path of a claim. The claim keeps this, because it outlives the application.</summary>
/// <param name="Image">Holds the files until a node has copied them. Empty if there were none, and after an edit.</param>
readonly record struct CopyRecord(string Fingerprint, string Image)
{
    public const string Annotation = "gossip.dev/copied";

    /// <summary>The path of an edit that is being written. Half of it would look like the writes of a service.</summary>
    public const string Editing = "gossip.dev/editing";

    /// <summary>By path.</summary>
    public static SortedDictionary<string, CopyRecord> Read(string annotation)
    {
        var records = new SortedDictionary<string, CopyRecord>(StringComparer.Ordinal);
        foreach (var line in annotation.Split('\n'))
            if (line.Split(' ', 3) is [var fingerprint, var image, var path]) records[path] = new(fingerprint, image == "-" ? "" : image);
        return records;
    }

    public static string Write(SortedDictionary<string, CopyRecord> records) => string.Join(
        '\n', records.Select(each => $"{each.Value.Fingerprint} {(each.Value.Image is "" ? "-" : each.Value.Image)} {each.Key}"));
}

/// <summary>The cluster's response to <see cref="ProjectNeeds"/>. Whatever could not be found is missing, and has a message.</summary>
sealed class ProjectFacts
{
    /// <summary>Annotation of a claim that was created for a service which already ran on that node.</summary>
    public const string FirstNode = "gossip.dev/first-node";

    public Dictionary<string, ImageDescription> Images { get; } = new(StringComparer.Ordinal);

    /// <summary>Those of <see cref="ProjectNeeds.ProxyNetworks"/> on which a Traefik runs.</summary>
    public HashSet<string> ProxyNetworks { get; } = new(StringComparer.Ordinal);

    /// <summary>Those on which one might run, as far as the user may see.</summary>
    public HashSet<string> UnseenNetworks { get; } = new(StringComparer.Ordinal);

    /// <summary>Also true if it is not known.</summary>
    public bool HasIngressNodes { get; set; } = true;

    /// <summary>False if nobody attends this apply, and the stored project is older than the reading of sites.</summary>
    public bool MayAddSites { get; set; } = true;

    /// <summary>What the last apply noted in the application's inventory.</summary>
    public IReadOnlyDictionary<string, string>? Record { get; set; }

    /// <summary>Those of <see cref="ProjectNeeds.WritableFiles"/> that a claim holds as data, by source.</summary>
    public HashSet<string> DataFiles { get; } = new(StringComparer.Ordinal);

    /// <summary>By claim, then by path.</summary>
    public Dictionary<string, SortedDictionary<string, CopyRecord>> Copies { get; } = new(StringComparer.Ordinal);

    public List<DirectoryEdit> Edits { get; } = [];

    /// <summary>The images of read-only copies, by <see cref="LocalFiles.Source"/>.</summary>
    public Dictionary<string, string> ReadOnlyCopies { get; } = new(StringComparer.Ordinal);

    /// <summary>By claim.</summary>
    public Dictionary<string, string> FirstNodes { get; } = new(StringComparer.Ordinal);

    /// <summary>By an image's name or a <see cref="LocalFiles.Source"/>. The converter knows the line to report them at.</summary>
    public Dictionary<string, (string Text, bool IsError)> Messages { get; } = new(StringComparer.Ordinal);

    /// <summary>The key under which the application's inventory keeps an image's description.</summary>
    public static string RecordKey(string image) => $"image.{ObjectMeta.HashOf(image)}";
}
