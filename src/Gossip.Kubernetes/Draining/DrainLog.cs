using System.Collections.Immutable;

namespace Gossip.Kubernetes.Draining;

/// <summary>What a drain has reported. Only the drain writes, and any thread may read.</summary>
sealed class DrainLog
{
    public ImmutableList<DrainLine> Lines { get; private set; } = [];

    /// <inheritdoc cref="DrainStatus.Activity"/>
    public string Activity { get; set; } = "";

    public void Add(DrainLineKind kind, string text) => Lines = Lines.Add(new DrainLine(kind, text));

    public void Warn(string warning) => Add(DrainLineKind.Warning, $"warning: {warning}");
}
