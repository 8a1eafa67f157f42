using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Units;

/// <summary>A unit with its drop-ins. A value of the wrong type is reported at its line, and then counts as absent.</summary>
sealed class Unit
{
    readonly Diagnostics diagnostics;

    /// <param name="files">The unit file, then its drop-ins.</param>
    public Unit(UnitName name, IReadOnlyList<SourceFile> files, Diagnostics diagnostics, ExpansionBudget budget)
    {
        (Name, Files, this.diagnostics) = (name, files, diagnostics);
        foreach (var file in files) budget.Spend(ExpansionBudget.SizeOf(file.Text), file.Path, default, "");
        UnitEntry[] entries = [.. files.SelectMany(file => UnitSyntax.Read(file, diagnostics))];
        // Each word may become a value, and each specifier the unit's name.
        foreach (var (file, at, _, key, value) in entries)
        {
            var (words, specifiers) = (1L + value.AsSpan().CountAny(' ', '\t'), value.AsSpan().Count('%'));
            budget.Spend(words * ExpansionBudget.ValueBytes + (long)specifiers * $"{name}".Length, file, at, key);
        }
        var resets = entries.Index().Where(each => each.Item.Value.Length == 0).ToLookup(each => each.Item.Key, each => each.Index);
        Entries = [.. entries.Where((entry, index) => IsSupported(entry, isReset: resets[entry.Key].LastOrDefault() > index))];
    }

    public UnitName Name { get; }

    public IReadOnlyList<SourceFile> Files { get; }

    /// <summary>Those with supported keys. No such key is in two sections, so the key alone finds them.</summary>
    public IReadOnlyList<UnitEntry> Entries { get; }

    /// <summary>One text with the same meaning as the files.</summary>
    public string Text => string.Join("\n\n", Files.Select((file, index) =>
        (index == 0 ? "" : $"# {file.Name}\n") + UnitSyntax.WithUnixLineEnds(file.Text).TrimEnd('\n'))) + "\n";

    /// <summary>The assignments to any of these keys after the last empty one, which resets a list.</summary>
    public List<UnitEntry> All(params string[] keys)
    {
        var found = Entries.Where(entry => keys.Contains(entry.Key)).ToList();
        return found[(found.FindLastIndex(entry => entry.Value.Length == 0) + 1)..];
    }

    public UnitEntry? Last(params string[] keys) => All(keys).LastOrDefault();

    public T? Value<T>(UnitEntry? entry, Func<string, T?> parse, string expected) where T : struct
    {
        if (entry is null) return null;
        var value = parse(entry.Value);
        if (value is null) Invalid(entry, entry.Value, expected);
        return value;
    }

    public bool IsTrue(string key) => Value(Last(key), UnitValues.Boolean, "yes or no") == true;

    public TimeSpan? Span(UnitEntry? entry) => Value(entry, UnitValues.Span, "a time span such as 90s or 5min");

    /// <summary>One of the words, of which the first is the default. Where <c>yes</c> is one, every spelling of a boolean counts.</summary>
    public string Choice(string key, params string[] words)
    {
        if (Last(key) is not { } entry) return words[0];
        var word = words.Contains("yes") && UnitValues.Boolean(entry.Value) is { } flag ? flag ? "yes" : "no" : entry.Value;
        if (words.Contains(word)) return word;
        Invalid(entry, word, $"one of {string.Join(", ", words)}");
        return words[0];
    }

    public List<UnitWord> Split(UnitEntry entry, bool hasEscapes = true)
    {
        var words = UnitWords.Split(entry.Value, hasEscapes);
        if (words is null) Error(entry, "has a quote that is not closed, or escapes that are not UTF-8");
        return words ?? [];
    }

    /// <summary>The words of these assignments, with their specifiers expanded.</summary>
    public List<(UnitEntry Entry, string Word)> Words(IEnumerable<UnitEntry> entries, bool hasEscapes = true, bool forRunner = false) =>
    [
        .. from entry in entries
           from word in Split(entry, hasEscapes)
           let expanded = Expand(entry, word.Text, forRunner)
           where expanded is not null
           select (entry, expanded),
    ];

    /// <summary>The assignments of a key whose list a leading <c>~</c> inverts.</summary>
    public List<(UnitEntry Entry, bool IsInverted, string[] Words)> Lists(string key) => All(key).ConvertAll(ListOf);

    public (UnitEntry Entry, bool IsInverted, string[] Words) ListOf(UnitEntry entry)
    {
        var words = Split(entry with { Value = entry.Value.TrimStart('~') }).Select(word => word.Text).Where(word => word.Length > 0);
        return (entry, entry.Value is ['~', ..], [.. words]);
    }

    /// <inheritdoc cref="Specifiers.Expand"/>
    public string? Expand(UnitEntry entry, string text, bool forRunner = false)
    {
        var expanded = Specifiers.Expand(text, Name, forRunner, out var problem);
        if (expanded is null) Error(entry, problem);
        return expanded;
    }

    public void Invalid(UnitEntry entry, string value, string expected) =>
        Error(entry, $"'{(value.Length > 80 ? $"{value[..80]}…" : value)}' is not {expected}");

    /// <param name="entry">Null for the unit as a whole.</param>
    public void Error(UnitEntry? entry, string message) =>
        diagnostics.Error(entry?.File ?? Files[0].Path, entry?.At ?? new(1, 1), entry?.Key ?? "", message);

    public void Warn(UnitEntry entry, string message) => diagnostics.Warn(entry.File, entry.At, entry.Key, message);

    /// <summary>systemd leaves these to other programs. A misspelt key of Fleet would let the unit run anywhere.</summary>
    static bool IsExtension(UnitEntry entry) => entry.Key is ['X', '-', ..] || entry.Section is ['X', '-', ..] and not "X-Fleet";

    /// <param name="isReset">A later assignment empties it, as a drop-in can for a file that belongs to a package.</param>
    bool IsSupported(UnitEntry entry, bool isReset)
    {
        var known = UnitKeys.Find(entry.Section, entry.Key);
        if (entry.Section == (Name.Type == UnitName.Timer ? "Service" : "Timer"))
            Warn(entry, $"has no effect: a .{Name.Type} file has no [{entry.Section}] section");
        else if (known is null && IsExtension(entry)) Warn(entry, $"has no effect: it is not a known key of [{entry.Section}]");
        else if (known is null)
            Error(entry, $"is not a known key of [{entry.Section}]: check its spelling and its section, or put X- before it");
        else if (known.Support == Support.Supported) return true;
        else if (known.Support == Support.Warning) Warn(entry, $"has no effect: {known.Note}");
        else if (UnitKeys.IsOff(entry) || isReset) Warn(entry, "has no effect: it is off already");
        else if (entry is { Key: "AppArmorProfile" or "SELinuxContext" or "SmackProcessLabel", Value: ['-', ..] })
            Warn(entry, "has no effect: this hardening is NOT enforced, which its - allows");
        else Error(entry, $"is not supported: {known.Note}");
        return false;
    }
}
