using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>What the API answers.</summary>
/// <param name="ItemsField">The field of the body that holds the items.</param>
/// <param name="Items">JSON, written one by one; null when there are none.</param>
sealed record ApiAnswer(int Code, JsonObject Body, string ItemsField = "", IEnumerable<ReadOnlyMemory<byte>>? Items = null)
{
    public string ContentType { get; init; } = "application/json";

    /// <summary>The items, when they are texts that stay, and come again in other answers; else null.</summary>
    public IReadOnlyList<byte[]>? Kept { get; init; }

    /// <summary>Written instead of the body: what is written already, or is not JSON.</summary>
    public ReadOnlyMemory<byte>? Raw { get; init; }

    /// <summary>It gets an ETag, so that a client can ask whether it has changed.</summary>
    public bool IsCacheable { get; init; }

    /// <summary>kubectl prints these.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>After so many seconds the same request may be answered; 0 to say nothing of it.</summary>
    public int RetryAfter { get; init; }

    /// <summary>For the audit log, and nobody else; mostly empty.</summary>
    public string Note { get; init; } = "";
}
