namespace Gossip.Formats.Input;

/// <summary>What a file's name says about its format.</summary>
static class FileNames
{
    /// <summary>In the order in which Docker Compose prefers them.</summary>
    static readonly string[] ComposeDefaults = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

    public static bool IsYamlOrJson(string path) => Extension(path) is ".yaml" or ".yml" or ".json";

    /// <summary>Of any type, so that an unsupported one is rejected as a unit, and not as YAML.</summary>
    public static bool IsUnit(string path) => Extension(path)
        is ".service" or ".timer" or ".socket" or ".mount" or ".automount" or ".swap" or ".path" or ".target" or ".slice" or ".device";

    public static bool IsCompose(string path) => IsYamlOrJson(path) && Parts(path).Contains("compose");

    public static bool IsScore(string path) => IsYamlOrJson(path) && Parts(path).Contains("score");

    /// <summary>The template of an instance: <c>web@.service</c> for <c>web@1.service</c>. Null for other paths.</summary>
    public static string? TemplateOf(string path)
    {
        var name = Path.GetFileNameWithoutExtension(path);
        return IsUnit(path) && name.IndexOf('@', StringComparison.Ordinal) is > 0 and var at && at < name.Length - 1
            ? Path.Combine(Path.GetDirectoryName(path) ?? "", name[..(at + 1)] + Path.GetExtension(path))
            : null;
    }

    /// <summary>The files that Docker Compose would read in a directory with these entries: none, or one and its override.</summary>
    public static string[] ComposeProject(IReadOnlyList<string> entries)
    {
        string? First(IEnumerable<string> names) =>
            names.SelectMany(name => entries.Where(path => Path.GetFileName(path) == name)).FirstOrDefault();
        if (First(ComposeDefaults) is not { } main) return [];
        var overrides = ComposeDefaults.Select(name => name.Replace(".y", ".override.y", StringComparison.Ordinal));
        return First(overrides) is { } more ? [main, more] : [main];
    }

    static string Extension(string path) => Path.GetExtension(path).ToLowerInvariant();

    static string[] Parts(string path) => Path.GetFileName(path).ToLowerInvariant().Split('.', '-', '_');
}
