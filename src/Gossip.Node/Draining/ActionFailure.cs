using System.Net;

namespace Gossip.Node.Draining;

/// <summary>Something that a person can act on: what went wrong, and what to do next.</summary>
/// <param name="message">One line, which may quote text from outside.</param>
/// <param name="details">Further lines, shown below the message.</param>
class ActionFailure(string message, params IEnumerable<string> details) : Exception(message)
{
    public IReadOnlyList<string> Details { get; } = [.. details];

    /// <summary>Of the response that said so, if any did.</summary>
    public HttpStatusCode? Status { get; init; }
}
