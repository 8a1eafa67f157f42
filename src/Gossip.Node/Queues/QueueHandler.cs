using System.Text.Json;
using Gossip.Core.Templates;

namespace Gossip.Node.Queues;

/// <returns>The serialized result, or nothing.</returns>
delegate Task<byte[]> HandleItem(QueueJson json, ReadOnlyMemory<byte> item, QueueContext context, CancellationToken stop);

/// <summary>A queue as the host app registered it.</summary>
/// <param name="Types">Of its items and results.</param>
sealed record QueueHandler(QueueOptions Options, Type[] Types, HandleItem Handle);

/// <summary>What the host app has registered for queues.</summary>
sealed class QueueHandlers
{
    public SortedDictionary<string, QueueHandler> Handlers { get; } = new(StringComparer.Ordinal);

    public List<Action<EnqueueContext>> Hooks { get; } = [];

    public JsonSerializerOptions? Json { get; set; }

    public IEnumerable<string> Errors(int? maxConcurrentJobs)
    {
        if (maxConcurrentJobs < 1) yield return $"MaxConcurrentJobs: {maxConcurrentJobs} must be at least 1";
        if (Handlers.Count == 0) yield break;
        foreach (var error in QueuePriorities.Errors(Handlers, maxConcurrentJobs)) yield return error;
        var json = new QueueJson(Json);
        foreach (var (name, handler) in Handlers)
        {
            if (!NameGrammar.IsDnsLabel(name)) yield return $"Queues: '{name}' is not a DNS label (a-z, 0-9 and '-')";
            foreach (var error in handler.Options.Errors().Concat(handler.Types.Select(json.ErrorOf).OfType<string>()))
                yield return $"Queues: {name}: {error}";
        }
    }
}
