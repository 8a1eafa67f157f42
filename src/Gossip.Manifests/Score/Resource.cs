using System.Text.Json.Nodes;

namespace Gossip.Formats.Score;

/// <summary>What a workload or a component needs. Resources with the same <see cref="Uid"/> are one instance.</summary>
/// <param name="Owner">The name of the workload, or the id of the instance, that has it.</param>
sealed record Resource(Field Field, string Owner)
{
    public const string DefaultClass = "default";

    /// <summary>The one type that is no component: its outputs are the variables of whoever applies the file.</summary>
    public const string Environment = "environment";

    /// <summary>Leaves room within a DNS label for the hash, a component's own suffix and a pod's.</summary>
    const int MaxReadableName = 30;

    public string Name => Field.Name;

    public string Type => Field["type"].Text.ToLowerInvariant();

    public string Class => Field["class"].Exists ? Field["class"].Text.ToLowerInvariant() : DefaultClass;

    public bool HasId => Field["id"].Exists;

    public string Id => HasId ? Field["id"].Text : $"{Owner}.{Name}";

    public string Uid => $"{Type}.{Class}#{Id}";

    public Field Params => Field["params"];

    public bool HasParams => Params.Children.Any();

    /// <summary>Data is found by this name, so its form must not change. The hash keeps <c>a.b-c</c> and <c>a-b.c</c> apart.</summary>
    public string InstanceName
    {
        get
        {
            var readable = (char.IsAsciiLetter(Id[0]) ? Id : $"r{Id}").Replace('.', '-');
            return $"{readable[..Math.Min(readable.Length, MaxReadableName)].TrimEnd('-')}-{ObjectMeta.HashOf(JsonValue.Create(Uid))[..6]}";
        }
    }

    public static Resource[] AllOf(Field resources, string owner) => [.. resources.Sorted.Select(each => new Resource(each, owner))];
}
