using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;
using Accounts = Gossip.Core.Kinds.ServiceAccountKind;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The data of a <see cref="TokenSecret"/>, which is shown and never stored.</summary>
static class ShownToken
{
    /// <summary>Marks the data as computed, also in a copy from another cluster.</summary>
    const string Marker = "gossip.dev/computed-token";

    public static string? AccountOf(ObjectView secret) => TokenSecret.AccountOf(path => secret[path] ?? default);

    /// <summary>As in Kubernetes, nothing is filled in while the account is missing, and a token that a user wrote stays.</summary>
    public static JsonObject AddTo(JsonObject root, ObjectView secret, ClusterIndex cluster)
    {
        if (AccountOf(secret) is not { } account || cluster.Credentials is not { } credentials) return root;
        var held = cluster.Find(new ObjectName(Accounts.Kind, secret.Name.Namespace, account));
        if ((held is null && account != Accounts.Default) || root.Below("data", TokenSecret.TokenKey).AsText().Length > 0) return root;
        var token = credentials.SignForSecret(secret.Name, secret.Uid, account, held?.ShownUid ?? "");
        var (data, annotations) = (root["data"] ??= new JsonObject(), root["metadata"]!["annotations"]!);
        data[ApiAccess.AuthorityKey] = Convert.ToBase64String(credentials.Authority.Span);
        data[TokenSecret.NamespaceKey] = Convert.ToBase64String(Encoding.UTF8.GetBytes(secret.Name.Namespace));
        data[TokenSecret.TokenKey] = Convert.ToBase64String(Encoding.UTF8.GetBytes(token));
        annotations[Marker] = "true";
        if (held is not null) annotations[TokenSecret.UidAnnotation] = held.ShownUid;
        return root;
    }

    /// <returns>Whether anything was computed.</returns>
    public static bool RemoveFrom(JsonObject root)
    {
        if (root.Below("metadata", "annotations") is not JsonObject annotations || !annotations.Remove(Marker)) return false;
        annotations.Remove(TokenSecret.UidAnnotation);
        if (root["data"] is not JsonObject data) return true;
        foreach (var key in (string[])[ApiAccess.AuthorityKey, TokenSecret.NamespaceKey, TokenSecret.TokenKey]) data.Remove(key);
        if (data.Count == 0) root.Remove("data");
        return true;
    }
}
