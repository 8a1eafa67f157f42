using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Client;

/// <summary>
/// Secrets in a backup. Each is sealed whole, since kubectl keeps a copy of the values in an annotation. Only its name can be read.
/// </summary>
static class SealedSecrets
{
    const string Purpose = "gossip backup", ApiVersion = "gossip.dev/v1", Kind = "SealedSecret";

    public static JsonObject Close(JsonObject secret, Keyring keyring) => new()
    {
        ["apiVersion"] = ApiVersion,
        ["kind"] = Kind,
        ["metadata"] = new JsonObject
        {
            ["name"] = secret.Part("metadata").Text("name"), ["namespace"] = secret.Part("metadata").Text("namespace"),
        },
        ["sealed"] = Convert.ToBase64String(SealedBytes.Close(keyring, Purpose, Encoding.UTF8.GetBytes(secret.ToJsonString()))),
    };

    /// <summary>The Secret in a sealed document; any other document as it is.</summary>
    /// <param name="given">Null for the key that this user has anyway.</param>
    /// <exception cref="CliFailure">The key does not open it.</exception>
    public static JsonObject Open(JsonObject document, ClusterKey? given)
    {
        if (document["apiVersion"].AsText() != ApiVersion || document["kind"].AsText() != Kind) return document;
        return (given ?? ClusterKey.FindKnown()) is { } key && Base64.TryRead(document["sealed"].AsText()) is { } closed
            && SealedBytes.TryOpen(key.Keyring, Purpose, closed) is { } text
            ? JsonNode.Parse(text).Fields()
            : throw new CliFailure($"Secret {document.Below("metadata", "name").AsText()} is damaged, or encrypted with another key. "
                + "Nothing was changed. Pass the key that the backup was made with: gossip restore --from FILE --key-file KEY", 2);
    }
}
