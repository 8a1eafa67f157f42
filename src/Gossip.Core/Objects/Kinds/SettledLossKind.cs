namespace Gossip.Core.Kinds;

/// <summary>The record that a node was lost alone, and that the majority has had time to copy what it stored.</summary>
sealed class SettledLossKind : ObjectKind
{
    public const string Kind = "SettledLoss";
}
