namespace Gossip;

/// <summary>A directory of other projects' files. <c>GOSSIP_NAME</c> names it, or it is <c>shared/name</c> beside the checkout.</summary>
sealed class ThirdPartyData(string name)
{
    public static readonly ThirdPartyData Manifests = new("manifests"), Formats = new("formats"), Charts = new("charts");
    public static readonly ThirdPartyData Apps = new("apps"), Cel = new("cel"), Policies = new("policies");

    /// <summary>The reason for a skipped test. CI recognises it by the variable.</summary>
    public string Absent => $"{Variable} names no directory; the contributing page says where to get the files";

    string Variable => $"GOSSIP_{name.ToUpperInvariant()}";

    public string? Find()
    {
        if (Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } named)
            return Directory.Exists(named) ? Path.GetFullPath(named) : null;
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
            if (Path.Combine(folder.FullName, "shared", name) is var candidate && Directory.Exists(candidate)) return candidate;
        return null;
    }

    public string FindOrSkip()
    {
        var directory = Find();
        Assert.SkipWhen(directory is null, Absent);
        return directory;
    }
}
