using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Kinds;

/// <summary>A Secret that asks for a service account's token. Its data is computed when it is read, so it follows a key rotation.</summary>
static class TokenSecret
{
    public const string Type = "kubernetes.io/service-account-token";
    public const string AccountAnnotation = "kubernetes.io/service-account.name", UidAnnotation = "kubernetes.io/service-account.uid";
    public const string TokenKey = "token", NamespaceKey = "namespace";

    static readonly byte[] TypeJson = Encoding.UTF8.GetBytes($"\"{Type}\"");

    /// <summary>The account that a Secret names; null for a Secret of another type.</summary>
    public static string? AccountOf(Func<string, ReadOnlyMemory<byte>> json) =>
        json("type").Span.SequenceEqual(TypeJson) && JsonTexts.TryParse(json(Fields.Annotations)) is { } annotations
            ? JsonTexts.Text(annotations, AccountAnnotation)
            : null;
}
