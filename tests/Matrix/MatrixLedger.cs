using System.Collections.Concurrent;

namespace Gossip.Matrix;

/// <summary>What all hosts have reported through their <see cref="RowContext"/>s. Thread-safe.</summary>
sealed class MatrixLedger
{
    readonly ConcurrentDictionary<(string Kind, string Row), ConcurrentDictionary<string, bool>> seen = [];

    /// <summary>The host whose runs do not count, because its work must move.</summary>
    public string? BadHost { get; set; }

    public void Add(string host, string line)
    {
        if (line.Split(' ') is not [var kind, var row, var what]) throw new FormatException(line);
        if (kind == "ran" && host == BadHost) return;
        if (!Of(kind, row).TryAdd(what, true) && kind == "once") Of("lost", row)[what] = true;
    }

    public ICollection<string> All(string kind, string row) => Of(kind, row).Keys;

    public void Forget(params string[] kinds)
    {
        foreach (var (key, entries) in seen)
            if (kinds.Contains(key.Kind)) entries.Clear();
    }

    ConcurrentDictionary<string, bool> Of(string kind, string row) => seen.GetOrAdd((kind, row), _ => []);
}
