using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using Gossip.Formats.Compose.Sites;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>
/// Reads one document into the long syntax, with variables expanded, types checked and paths made absolute. An invalid key is reported and
/// left out, so that the rest can still be checked.
/// </summary>
/// <param name="directory">Where its relative paths start.</param>
sealed class FileReader(
    YamlDocument document, string directory, IReadOnlyDictionary<string, string> variables, Interpolator interpolator,
    ConvertContext context)
{
    readonly Diagnostics diagnostics = context.Diagnostics;
    readonly ShortSyntax shortSyntax = new(context.Diagnostics, context.Budget);
    readonly ExpansionBudget budget = context.Budget;

    public Entry Read() => Section(Raw(document.Root, "", document.Where(document.Root)), "")!;

    Entry Raw(JsonNode? node, string key, Position at)
    {
        var entry = new Entry(new Origin(document.File.Path, at, key));
        budget.Spend(ExpansionBudget.ValueBytes + key.Length, entry);
        switch (node)
        {
            case JsonObject fields:
                // Top-level extensions mostly hold anchors, whose variables are reported where they are used.
                return entry.AsMap(fields.Where(field => key.Length > 0 || !IsExtension(field.Key)).Select(field => (field.Key,
                    Raw(field.Value, ComposeKeys.Join(key, field.Key), document.Where(fields, field.Key))
                        with
                    { Tag = document.Keys.TagOf(fields, field.Key) is ['!', _, ..] tag ? tag : "" })));
            case JsonArray items:
                return entry.AsList(items.Select((item, i) => Raw(item, $"{key}[{i}]", item is null ? at : document.Where(item))));
            case JsonValue when node.GetValueKind() == JsonValueKind.String:
                return entry.AsText(interpolator.Expand(node.AsText(), variables.GetValueOrDefault, entry));
            case JsonValue when node.GetValueKind() == JsonValueKind.Number:
                var text = node.ToJsonString();
                if (text.AsSpan().ContainsAny(".eE"))
                    text = double.Parse(text, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture).ToLowerInvariant();
                return entry with { Text = text, IsNumber = true };
            default:
                return entry.AsText(node?.ToJsonString());
        }
    }

    static bool IsExtension(string key) => key.StartsWith("x-", StringComparison.Ordinal) && key != ComposeKeys.Replicated;

    static bool IsSites(string path, string key) => path == "services" && key is ComposeKeys.Sites or ComposeKeys.Caddy;

    Entry? Section(Entry entry, string path)
    {
        if (!entry.IsSet) return entry;
        if (entry.Map is null) return Fail(entry, "must be a mapping: write lines of the form 'key: value' under it");
        List<(string, Entry)> fields = [];
        foreach (var (name, value) in entry.Map.Where(field => !IsExtension(field.Key) || IsSites(path, field.Key)))
        {
            var key = name.Contains('.', StringComparison.Ordinal) ? null : ComposeKeys.Find(ComposeKeys.Join(path, name));
            if (key is null) Fail(value, "is not a key of Compose: check its spelling and indentation, or start its name with x-");
            else if (value.Tag == YamlKeys.Reset) fields.Add((name, value.AsText(null)));
            else if (Value(shortSyntax.Expand(key.Path, value), key) is { } read) fields.Add((name, read));
        }
        return Complete(entry.AsMap(fields), path);
    }

    Entry? Value(Entry entry, ComposeKey key) => key.Shape switch
    {
        _ when !entry.IsSet => entry,
        Shape.Opaque => entry,
        Shape.Section => Section(entry, key.Path),
        Shape.Sections when entry.List is null => Fail(entry, "must be a list: start each item with '- '"),
        Shape.Sections => entry.AsList(Merger.Unique(
            entry.Items.Select(item => item.IsSet ? Section(item, key.Path) : Fail(item, "is empty: remove it")).OfType<Entry>(),
            key.Path)),
        Shape.Named => Named(entry, key.Path),
        Shape.Pairs => Pairs(entry, key.Path),
        Shape.Command when entry.Text is not null => entry.AsList(ShellWords.Split(entry, diagnostics, budget).Select(entry.AsText)),
        Shape.Command => Texts(entry),
        Shape.Texts => Texts(entry) is { } texts ? texts.AsList(Merger.Unique(texts.Items, key.Path)) : null,
        _ => entry.Text is { } text ? Scalar(entry, text, key) : Fail(entry, "must be a single value, not a list or a mapping"),
    };

    Entry? Scalar(Entry entry, string text, ComposeKey key)
    {
        Entry? As(decimal? number, string expected) =>
            number is { } n ? entry.AsText(Scalars.Format(n)) : Fail(entry, $"must be {expected}");
        return key.Shape switch
        {
            Shape.Flag => Scalars.Flag(text) is { } flag ? entry.AsText(flag ? "true" : "false") : Fail(entry, "must be true or false"),
            Shape.Count => As(Scalars.Count(text), "a whole number, 0 or more"),
            Shape.Number => As(Scalars.Number(text), "a number"),
            Shape.Size => As(Scalars.Bytes(text), "a size such as 512m or 2g"),
            Shape.Duration => As(Scalars.Seconds(text), "a duration such as 10s or 1m30s, up to a year"),
            Shape.FileMode => As(entry.IsNumber ? Scalars.Count(text) : Scalars.Octal(text), "an octal mode such as 0440"),
            Shape.LocalPath => LocalPath(entry),
            _ when key.Choices.Length > 0 && !key.Choices.Contains(text) => Fail(entry, $"must be one of {string.Join(", ", key.Choices)}"),
            _ => entry,
        };
    }

    Entry? Named(Entry entry, string path)
    {
        if (entry.Map is null) return Fail(entry, "must be a mapping: write each name with a colon, and its keys under it");
        List<(string, Entry)> named = [];
        foreach (var (name, value) in entry.Map)
        {
            if (name.Length == 0 || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
                Fail(value, "is not a valid name: use letters, digits, '.', '_' and '-'");
            else if ((value.Tag == YamlKeys.Reset ? value.AsText(null) : Section(value, path)) is { } read) named.Add((name, read));
        }
        return entry.AsMap(named);
    }

    Entry? Texts(Entry entry)
    {
        if (entry.Map is not null) return Fail(entry, "must be a list: start each item with '- '");
        return entry.AsList((entry.List ?? [entry])
            .Select(item => item.Text is null ? Fail(item, "must be a text: put it in quotes") : item).OfType<Entry>());
    }

    Entry? Pairs(Entry entry, string path)
    {
        if (entry.Text is not null) return Fail(entry, "must be a mapping, or a list of NAME=value");
        var pairs = entry.Map is not null ? entry : entry.AsMap(
            from item in Texts(entry)!.Items
            let parts = item.Text!.Split('=', 2)
            select (parts[0], item.AsText(parts.ElementAtOrDefault(1))));
        return pairs.Select((name, value) => value switch
        {
            { Tag: YamlKeys.Reset } => value.AsText(null),
            { Text: not null } => value,
            { IsSet: true } => Fail(value, "must be a single value: put it in quotes") ?? value.AsText(""),
            _ => path == "services.environment" ? Repeat(value, variables.GetValueOrDefault(name)) : value.AsText(""),
        });
    }

    /// <summary>Checks the required keys, and adds the defaults that merging depends on.</summary>
    Entry? Complete(Entry section, string path)
    {
        string[] required = path switch
        {
            "include" or "services.env_file" => ["path"],
            "services.ports" => ["target"],
            "services.volumes" => ["type", "target"],
            "services.secrets" or "services.configs" => ["source"],
            "services.extends" => ["service"],
            "services.post_start" or "services.pre_stop" => ["command"],
            _ => [],
        };
        if (required.FirstOrDefault(key => !section[key].IsSet) is { } missing) return Fail(section, $"needs a valid '{missing}'");
        Entry Paths(Entry owner, string key) =>
            owner[key].IsSet ? owner.With(key, owner[key].AsList(owner[key].Items.Select(LocalPath))) : owner;
        return path switch
        {
            "include" => Paths(Paths(section, "path"), "env_file"),
            "services" when context.Facts is { MayAddSites: false } => Build(Paths(section, "label_file")),
            "services" => UncloudPorts.MoveHostPorts(
                Build(Paths(section, "label_file")), ports => shortSyntax.Expand("services.ports", ports)),
            "services.ports" => section.WithDefault("protocol", "tcp").WithDefault("mode", "ingress"),
            "services.depends_on" => section.WithDefault("condition", "service_started").WithDefault("required", "true"),
            "services.secrets" => section.WithDefault("target", $"/run/secrets/{section["source"].Text}"),
            "services.volumes" => Mount(section),
            _ => section,
        };
    }

    Entry Build(Entry service)
    {
        if (service["build"] is not { Map: not null } build) return service;
        if (build["context"].Text is { } path && !path.Contains(':', StringComparison.Ordinal)) // else it is a URL
            build = build.With("context", LocalPath(build["context"]));
        if (build["args"].IsSet && Pairs(build["args"], "services.environment") is { } args) build = build.With("args", args);
        if (build["additional_contexts"].IsSet && Pairs(build["additional_contexts"], "") is { } contexts)
            build = build.With("additional_contexts", contexts.Select((_, each) =>
                each.Text is { } text && !text.Contains(':', StringComparison.Ordinal) ? LocalPath(each) : each));
        return service.With("build", build);
    }

    Entry? Mount(Entry mount)
    {
        if (mount["target"].Text is ['/', ..] target)
            mount = mount.With("target", mount["target"].AsText(new MemoryFiles().FullPath(target)));
        if (mount["type"].Text != "bind") return mount;
        return mount["source"].Text is { Length: > 0 } ? mount.With("source", LocalPath(mount["source"])) : Fail(mount, "needs a 'source'");
    }

    Entry LocalPath(Entry entry)
    {
        // An absolute path may be meant for the nodes, so it is not rewritten for this machine.
        if (entry.Text is ['/', ..]) return entry;
        var home = variables.GetValueOrDefault("HOME") ?? variables.GetValueOrDefault("USERPROFILE");
        var isInHome = entry.Text is "~" or ['~', '/', ..] && home is not null;
        var path = isInHome ? home + entry.Text![1..] : Path.Combine(directory, entry.Text!);
        budget.Spend(ExpansionBudget.SizeOf(path), entry);
        var full = entry.AsText(Path.TrimEndingDirectorySeparator(context.Files.FullPath(path)));
        return full with { WasRelative = true, WasInHome = isInHome };
    }

    Entry Repeat(Entry at, string? text)
    {
        budget.Spend(ExpansionBudget.SizeOf(text), at);
        return at.AsText(text);
    }

    Entry? Fail(Entry at, string message)
    {
        diagnostics.Error(at, message);
        return null;
    }
}
