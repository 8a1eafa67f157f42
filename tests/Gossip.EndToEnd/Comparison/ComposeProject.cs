using System.Globalization;
using Gossip.EndToEnd.Machines;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace Gossip.EndToEnd.Comparison;

/// <summary>
/// A small Compose project, and the scripts that look at it. A script runs under <c>sh -e</c>, and must fail until what it prints is
/// final. In all texts, <c>{{version}}</c> is 1 at first and 2 after the change.
/// </summary>
public sealed class ComposeProject
{
    public string Name { get; set; } = "";

    /// <summary>It may use the anchors <c>box</c>, a service that stays the same, and <c>app</c>, which the change replaces.</summary>
    public string Compose { get; set; } = "";

    public Dictionary<string, string> Files { get; set; } = [];

    /// <summary>The settings of its own <see cref="BoxImage"/>; null for the usual one.</summary>
    public string? Image { get; set; }

    /// <summary>By service, a script that runs in its container. The first service is the one that is made to fail.</summary>
    public Dictionary<string, string> Look { get; set; } = [];

    /// <summary>A script that runs on another host. It must fail once the project is down.</summary>
    public string? Client { get; set; }

    /// <summary>The same for the machine that runs the project.</summary>
    public string? Machine { get; set; }

    /// <summary>It is started once more after it was taken down.</summary>
    public bool Returns { get; set; }

    /// <summary>A service ends badly or stays unhealthy, so nobody waits for the project.</summary>
    public bool Unhealthy { get; set; }

    /// <summary>By the start of a printed line, why it differs from Docker's. The manual must give each reason.</summary>
    public Dictionary<string, string> Differs { get; set; } = [];

    public string ImageName => $"gossip.internal/{(Image is null ? "box" : Name)}:1";

    public static ComposeProject[] ReadAll()
    {
        var reader = new DeserializerBuilder().WithNamingConvention(CamelCaseNamingConvention.Instance).Build();
        return
        [
            .. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Comparison"), "compose-*.yaml").Order(StringComparer.Ordinal)
                .SelectMany(file => reader.Deserialize<ComposeProject[]>(File.ReadAllText(file))),
        ];
    }

    /// <returns>The archive of its own image, if that is new in this version.</returns>
    public async Task<string?> WriteAsync(string directory, int version)
    {
        string Fill(string text) => text.Replace("{{version}}", version.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        var anchors = $$"""
            x-box: &box {image: "{{ImageName}}", restart: always}
            x-app: &app {<<: *box, environment: {VERSION: "{{version}}"} }

            """;
        // A file that stays the same is left alone, since a container may have changed it.
        var files = Files.Where(file => version == 1 || Fill(file.Value) != file.Value).Append(new("compose.yaml", anchors + Compose));
        foreach (var (name, text) in files)
        {
            var path = Path.Combine(directory, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, Fill(text));
        }
        if (Image is null || version > 1 && Fill(Image) == Image) return null;
        await BoxImage.WriteAsync($"{directory}.tar", ImageName, Fill(Image));
        return $"{directory}.tar";
    }
}
