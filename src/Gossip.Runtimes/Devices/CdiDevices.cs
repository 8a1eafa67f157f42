using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using YamlDotNet.Core;

namespace Gossip.Runtimes.Devices;

/// <summary>
/// A container's devices as the machine's Container Device Interface specifications describe them
/// (https://github.com/cncf-tags/container-device-interface).
/// </summary>
/// <param name="Names">Such as <c>nvidia.com/gpu=0</c>.</param>
/// <param name="Edits">The <c>containerEdits</c> of the devices and of their specifications.</param>
sealed record CdiDevices(ImmutableArray<string> Names, ImmutableArray<JsonObject> Edits)
{
    /// <summary>The reason of the event for a container that starts without its devices.</summary>
    public const string NotPassed = "DeviceNotPassed";

    public static readonly CdiDevices None = new([], []);

    sealed record Entry(string Kind, string Name, JsonObject? Common, JsonObject? Own);

    /// <summary>Reads the files for each container, because a driver update rewrites them.</summary>
    /// <param name="warn">Takes why the container gets none of its devices.</param>
    public static CdiDevices Find(ImmutableArray<NodeDevice>? devices, ImmutableArray<string> directories, Action<string> warn)
    {
        if (devices is not { IsEmpty: false } wanted) return None;
        List<string> errors = [];
        var known = directories.Reverse().SelectMany(directory => ReadAll(directory, errors))
            .DistinctBy(one => (one.Kind, one.Name)).ToList();
        List<Entry> found = [];
        foreach (var (kind, model, index, number) in wanted)
        {
            string[] names = [FormattableString.Invariant($"{model}-{index}"), FormattableString.Invariant($"{number}")];
            var matches = names.Select(name => known.FindAll(one => one.Name == name && one.Kind.Split('/')[^1] == kind))
                .FirstOrDefault(list => list.Count > 0) ?? [];
            if (matches is not [var match])
            {
                warn(string.Join(". ", errors.Prepend(matches.Count == 0
                    ? $"no CDI specification in {string.Join(" or ", directories)} has VENDOR/{kind}={names[1]}: generate one"
                    : $"several CDI vendors have {kind}={matches[0].Name}: name only the right device {names[0]}")));
                return None;
            }
            found.Add(match);
        }
        var edits = found.Select(one => one.Common).Distinct().Concat(found.Select(one => one.Own)).OfType<JsonObject>();
        return new CdiDevices([.. found.Select(one => $"{one.Kind}={one.Name}")], [.. edits]);
    }

    /// <summary>One vendor's broken file does not take away the devices of another.</summary>
    static List<Entry> ReadAll(string directory, List<string> errors)
    {
        List<Entry> entries = [];
        var files = Directory.Exists(directory) ? Directory.GetFiles(directory, "*", new EnumerationOptions()) : [];
        foreach (var path in files.Where(path => Path.GetExtension(path) is ".json" or ".yaml").Order(StringComparer.Ordinal))
            try
            {
                if (CdiFile.Read(path) is not { } spec) continue;
                entries.AddRange((spec["devices"]?.AsArray() ?? []).Select(device => new Entry(
                    (string?)spec["kind"] ?? "", (string?)device?["name"] ?? "", spec["containerEdits"]?.AsObject(),
                    device?["containerEdits"]?.AsObject())));
            }
            catch (Exception error) when (error is YamlException or InvalidOperationException or IOException or UnauthorizedAccessException)
            {
                errors.Add($"Cannot read {path}: {error.Message}");
            }
        return entries;
    }
}
