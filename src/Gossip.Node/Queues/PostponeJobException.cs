namespace Gossip;

/// <summary>Thrown by a queue's handler to run its item again later. It is no failure, and costs no attempt.</summary>
/// <param name="delay">A negative one, as for a time that has just passed, counts as zero.</param>
public sealed class PostponeJobException(TimeSpan delay) : Exception($"The handler asked to postpone its queue item by {delay}.")
{
    /// <summary>How long the item waits.</summary>
    public TimeSpan Delay { get; } = delay > TimeSpan.Zero ? delay : TimeSpan.Zero;
}
