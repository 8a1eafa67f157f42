using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>Collects the errors and warnings of a conversion. One error is enough for nothing to be applied.</summary>
sealed class Diagnostics
{
    const int MaxReported = 1_000, MaxLength = 4_000, MaxListedPlaces = 15;

    readonly List<ManifestFault> errors = [], warnings = [];
    readonly HashSet<ManifestFault> seen = [];
    readonly Dictionary<(string Topic, string Message), Repeated> repeated = [];

    /// <param name="Index">Of its line among the warnings.</param>
    sealed record Repeated(int Index, ManifestFault First, SortedSet<(string File, int Line)> Others);

    public IReadOnlyList<ManifestFault> Errors => errors;

    public IReadOnlyList<ManifestFault> Warnings => warnings;

    /// <param name="key">As the user wrote it, such as <c>services.web.build</c>. Empty if the error is not about a key.</param>
    /// <param name="message">The cause and the remedy, with the key as its subject: <c>is not supported: push the image</c>.</param>
    public void Error(string file, Position at, string key, string message) =>
        Error(new(file, 0, at, "", key, FaultReason.Invalid, message));

    public void Warn(string file, Position at, string key, string message) =>
        Warn(new(file, 0, at, "", key, FaultReason.Unsupported, message));

    public void Error(ManifestFault fault) => Add(errors, fault);

    public void Warn(ManifestFault fault) => Add(warnings, fault);

    /// <summary>Warnings with one topic and message are one line, at the first place, which lists the others.</summary>
    public void WarnOnce(string topic, string file, Position at, string key, string message)
    {
        if (!repeated.TryGetValue((topic, message), out var known))
        {
            var count = warnings.Count;
            Warn(file, at, key, message);
            if (warnings.Count > count && warnings.Count < MaxReported) repeated[(topic, message)] = new(count, warnings[count], []);
            return;
        }
        var (first, others) = (known.First, known.Others);
        if ((file, at.Line) == (first.Source, first.At.Line) || !others.Add((file, at.Line))) return;
        var places = others.Take(MaxListedPlaces)
            .Select(place => FormattableString.Invariant($"{(place.File == first.Source ? "" : $"{place.File}:")}{place.Line}"));
        var rest = others.Count > MaxListedPlaces ? FormattableString.Invariant($" and {others.Count - MaxListedPlaces} more") : "";
        var also = $"also at {(others.Count == 1 ? "line" : "lines")} {string.Join(", ", places)}{rest}";
        warnings[known.Index] = first with { Message = $"{first.Message} ({also})" };
    }

    /// <summary>A template or an anchor repeats the same line many times, and it is reported once.</summary>
    void Add(List<ManifestFault> list, ManifestFault fault)
    {
        if (list.Count > MaxReported) return;
        fault = fault with { Field = Names.Shorten(fault.Field, MaxLength), Message = Names.Shorten(fault.Message, MaxLength) };
        if (!seen.Add(fault)) return;
        list.Add(list.Count < MaxReported ? fault : fault with { Field = "", Message = "there are more messages, which are not shown" });
    }
}
