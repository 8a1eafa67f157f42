namespace Gossip.Formats.Compose.Mapping;

/// <summary>
/// A path of the machine that has the project's files, as the project names it. Each top directory, such as <c>./data</c>, has one claim
/// for all mounts within it. So mounting more or less of it later never moves the data to another claim.
/// </summary>
/// <param name="Base"><c>.</c>, <c>~</c>, or some <c>..</c>.</param>
/// <param name="Rest">Below that, with slashes. It may be empty.</param>
readonly record struct LocalPath(string Base, string Rest)
{
    /// <summary>The top directory.</summary>
    public string Top => $"{Base}/{Rest.Split('/')[0]}".TrimEnd('/');

    /// <summary>Within the top directory's claim. Never its root, so that a copy can get its name in one step.</summary>
    public string InVolume => Rest.Length > 0 ? Rest : "files";

    public static LocalPath Of(Mount mount)
    {
        var variables = mount.Owner.Project.Variables;
        var isInHome = mount.Entry["source"].WasInHome;
        var from = isInHome ? variables.GetValueOrDefault("HOME") ?? variables["USERPROFILE"] : mount.Owner.Project.Directory;
        var parts = Path.GetRelativePath(from, mount.Source).Split(Path.DirectorySeparatorChar, '/').Where(part => part is not ("." or ""));
        string[] up = [.. isInHome ? (string[])["~"] : [], .. parts.TakeWhile(part => part == "..")];
        return new LocalPath(up is [] ? "." : string.Join('/', up), string.Join('/', parts.SkipWhile(part => part == "..")));
    }

    /// <summary>Also true of the directory itself.</summary>
    public static bool IsBelow(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    public static bool Overlap(string one, string other) => IsBelow(one, other) || IsBelow(other, one);

    public override string ToString() => $"{Base}/{Rest}".TrimEnd('/');
}
