using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Formats.Applying;

/// <summary>The cluster's objects: through the API for the CLI, and through its own node for a host app.</summary>
interface IObjectStore
{
    TimeProvider Time { get; }

    /// <summary>Whether an object that <see cref="FindAsync"/> returned has all that the document sets, in whichever spelling.</summary>
    bool Matches(JsonObject present, JsonObject document);

    /// <summary>Null if there is none.</summary>
    Task<JsonObject?> FindAsync(ObjectName name, CancellationToken cancel);

    Task<IReadOnlyList<Inventory>> InventoriesAsync(string @namespace, CancellationToken cancel);

    /// <returns>False if the name is taken.</returns>
    Task<bool> CreateAsync(ObjectName name, JsonObject document, CancellationToken cancel);

    /// <param name="hasPrecondition">The user named the version. Otherwise the write is accepted in a minority too.</param>
    /// <returns>False if the object is gone, or no longer has the document's <c>resourceVersion</c>.</returns>
    Task<bool> ReplaceAsync(ObjectName name, JsonObject document, bool hasPrecondition, CancellationToken cancel);

    /// <summary>A dry run, like the next two. Null if the object can be replaced by this document.</summary>
    Task<Rejection?> CheckReplaceAsync(ObjectName name, JsonObject document, CancellationToken cancel);

    /// <summary>As if the name were free.</summary>
    /// <param name="namespace">The Namespace that will be created before it; null for none.</param>
    Task<Rejection?> CheckCreateAsync(ObjectName name, JsonObject document, JsonObject? @namespace, CancellationToken cancel);

    Task<Rejection?> CheckDeleteAsync(ObjectName name, CancellationToken cancel);

    /// <returns>False if there was none.</returns>
    Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel);

    Task<Readiness> ReadinessAsync(ObjectName name, CancellationToken cancel);

    /// <summary>Empty if the log cannot be read.</summary>
    Task<string> LogAsync(string @namespace, string pod, string container, LogQuery query, CancellationToken cancel);
}
