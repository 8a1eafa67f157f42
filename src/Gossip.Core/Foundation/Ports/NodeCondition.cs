namespace Gossip.Core.Ports;

/// <summary>A problem of the machine that a runtime or the network has found, as it appears in the node's status.</summary>
/// <param name="Status"><c>True</c> or <c>False</c>.</param>
/// <param name="Message">The cause and the remedy. Empty to clear the condition of this type.</param>
sealed record NodeCondition(string Type, string Status, string Reason, string Message)
{
    public const string Overloaded = "Overloaded";

    /// <summary>The runtime class that the node does not offer because of this; empty for none.</summary>
    public string MissingRuntime { get; init; } = "";
}
