namespace Gossip.Cli.Client;

/// <summary>A move of <c>gossip rebalance</c>, as <c>--json</c> prints it.</summary>
/// <param name="To">The likely node, until the auction has chosen one.</param>
sealed record PodMove(
    string Namespace, string Name, string Uid, string From, string To, string Why, bool StopsFirst, string State = PodMove.Planned)
{
    public const string Planned = "planned", Moving = "moving", Moved = "moved", Stayed = "stayed", Failed = "failed", Gone = "gone";

    /// <inheritdoc cref="PlacementInfo.SlotName"/>
    public required string SlotName { get; init; }

    /// <summary>Why no move began, if that is known.</summary>
    public string? StaysBecause { get; init; }

    /// <summary>Stays the same when the pod has moved.</summary>
    internal (string Namespace, string Name) Slot => (Namespace, SlotName);

    /// <param name="pod">Null if it no longer exists.</param>
    public PodMove After(PlacementInfo? pod) => pod switch
    {
        _ when State == Moved => this,
        null => this with { State = Gone },
        { Node: "" } => this with { State = Moving },
        _ when pod.Node != From => this with { State = pod.Ready ? Moved : Moving, To = pod.Node },
        { Move.State: Moving } => this with { State = Moving, To = pod.Move.To },
        _ => State == Moving ? this with { State = Failed } : this,
    };

    public override string ToString() => $"{Namespace}/{Name} " + State switch
    {
        Planned => $"can move from {From} to {To}{(StopsFirst ? ", and stops first" : "")}: {Why}",
        Moving => $"is moving from {From} to {To}",
        Moved => $"moved from {From} to {To}",
        Failed => $"stays on {From}: it did not get ready on another node",
        Gone => "was deleted meanwhile",
        _ => $"stays on {From}: {StaysBecause ?? "no move began, though nothing forbids one. Run the command again for a new plan"}",
    };
}
