namespace Gossip;

/// <summary>Thrown by a queue's handler when another attempt cannot help. The item becomes a dead letter at once.</summary>
public sealed class PermanentFailureException(string message, Exception? inner = null) : Exception(message, inner);
