using System.Collections.Immutable;

namespace Gossip.Node.Draining;

enum DrainLineKind
{
    /// <summary>A pod has come further.</summary>
    Pod,

    /// <summary>Anything else has.</summary>
    Result,

    /// <summary>A volume's move has reached its next phase.</summary>
    Phase,
    Note,
    Warning,
}

sealed record DrainLine(DrainLineKind Kind, string Text);

/// <summary>What a drain has reported. Only the drain writes, and any thread may read.</summary>
sealed class DrainLog
{
    public ImmutableList<DrainLine> Lines { get; private set; } = [];

    /// <summary>The progress of a volume's move; empty while none moves.</summary>
    public string Activity { get; set; } = "";

    public void Add(DrainLineKind kind, string text) => Lines = Lines.Add(new DrainLine(kind, text));

    public void Warn(string warning) => Add(DrainLineKind.Warning, $"warning: {warning}");
}
