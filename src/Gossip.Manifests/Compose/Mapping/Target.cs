using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>The application that a project becomes, and the names of its objects.</summary>
sealed class Target
{
    /// <summary>Leaves room in a DNS label for a suffix such as <c>-published</c>.</summary>
    const int MaxName = 50, HashLength = 6;

    readonly Dictionary<(string Kind, string Name), Entry> added = [];

    public Target(Project project, ConvertContext context)
    {
        (Project, Context) = (project, context);
        var name = LabelOf(project.Name);
        Application = new Application(FileFormats.Compose, name, context.Options.Namespace ?? name);
        Application.DisabledServices.UnionWith(project.Disabled.Select(ServiceNameOf));
        Services = [.. project.Services.Fields.Select(each => new Service(each.Key, ServiceNameOf(each.Key), name, each.Value, project))];
    }

    public Project Project { get; }

    public ConvertContext Context { get; }

    public Diagnostics Diagnostics => Context.Diagnostics;

    public Application Application { get; }

    public IReadOnlyList<Service> Services { get; }

    public ProjectNeeds Needs => Application.Needs ??= new ProjectNeeds();

    /// <summary>The nearest DNS label.</summary>
    public static string LabelOf(string name)
    {
        var label = string.Concat(name.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-')).Trim('-');
        return label.Length is > 0 and <= MaxName
            ? label
            : label[..Math.Min(label.Length, MaxName - HashLength)] + ObjectMeta.HashOf(name)[..HashLength];
    }

    /// <summary>A label that differs for each identity, also where two names have the same nearest label.</summary>
    public static string UniqueLabelOf(string name, string identity) => $"{LabelOf(name)}-{ObjectMeta.HashOf(identity)[..4]}";

    /// <summary>Reports what the lookup had to say about an image or a local path.</summary>
    public void Report(string subject, Entry at)
    {
        if (Context.Facts is null || !Context.Facts.Messages.TryGetValue(subject, out var message)) return;
        if (message.IsError) Diagnostics.Error(at, message.Text);
        else Diagnostics.Warn(at, message.Text);
    }

    public static string ServiceNameOf(string key) => LabelOf(key) is [>= 'a', ..] label ? label : $"s-{LabelOf(key)}";

    /// <summary>Adds the object once, however many services use it.</summary>
    /// <param name="source">What it is made from. Two sources cannot have one name.</param>
    public void Add(JsonObject root, Entry source)
    {
        var (kind, name) = (root["kind"].AsText(), root.Below("metadata", "name").AsText());
        if (added.TryAdd((kind, name), source)) Application.Add(root, source.Origin.File, source.Origin.At);
        else if (added[(kind, name)] is var other && !ReferenceEquals(other, source))
            Diagnostics.Error(source, $"would be the {kind} {name}, and so would {other.Origin.Key}: rename one");
    }
}
