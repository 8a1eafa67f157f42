using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Security;

/// <summary>Who sent a request: a person, or a pod's service account.</summary>
/// <param name="Groups">Besides those that its certificate or token names, what it is by how it was recognised.</param>
sealed record Caller(string Name, ImmutableArray<string> Groups)
{
    public const string Masters = "system:masters", Authenticated = "system:authenticated", Unauthenticated = "system:unauthenticated";

    const string ServiceAccount = "system:serviceaccount:", ServiceAccounts = "system:serviceaccounts";

    /// <summary>Who shows nothing.</summary>
    public static readonly Caller Anonymous = new("system:anonymous", [Unauthenticated]);

    /// <summary>Whoever reaches an API without users, as Kubernetes called it when it had one.</summary>
    public static readonly Caller Unsecured = new("system:unsecured", [Masters, Authenticated]);

    /// <summary>Of a service account's object; empty for other users.</summary>
    public string Uid { get; init; } = "";

    /// <summary>What a token says besides, such as its pod.</summary>
    public ImmutableDictionary<string, string> Extra { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Of its certificate or token; null if that has none.</summary>
    public LoginLifetime? Lifetime { get; init; }

    public JsonObject ToUserInfo()
    {
        var info = new JsonObject { ["username"] = Name, ["groups"] = new JsonArray([.. Groups.Select(group => (JsonNode)group)]) };
        if (Uid.Length > 0) info["uid"] = Uid;
        foreach (var (key, value) in Extra) (info["extra"] ??= new JsonObject())[key] = new JsonArray(value);
        return info;
    }

    /// <summary>The reverse of <see cref="ToUserInfo"/>, for a user whom another node has authenticated.</summary>
    public static Caller FromUserInfo(JsonNode? info) =>
        new(info.Below("username").AsText(), [.. (info.Below("groups") as JsonArray ?? []).Select(group => group.AsText())])
        {
            Uid = info.Below("uid").AsText(),
            Extra = (info.Below("extra") as JsonObject ?? [])
                .ToImmutableDictionary(extra => extra.Key, extra => ((extra.Value as JsonArray)?.FirstOrDefault()).AsText()),
        };

    public bool IsAnonymous => ReferenceEquals(this, Anonymous);

    /// <summary>May do everything, whatever the roles say.</summary>
    public bool IsMaster { get; } = Groups.Contains(Masters);

    /// <summary>Somebody who was recognised.</summary>
    public static Caller Known(string name, IEnumerable<string> groups) =>
        new(name, [.. groups.Append(Authenticated).Distinct(StringComparer.Ordinal)]);

    /// <summary>The user that a service account is.</summary>
    public static string ServiceAccountName(string @namespace, string account) => $"{ServiceAccount}{@namespace}:{account}";

    public static bool IsServiceAccount(string user, out string @namespace, out string account)
    {
        (@namespace, account) = ("", "");
        if (!user.StartsWith(ServiceAccount, StringComparison.Ordinal)) return false;
        if (user[ServiceAccount.Length..].Split(':') is not [var inside, var name]) return false;
        (@namespace, account) = (inside, name);
        return true;
    }

    /// <summary>Those that every service account is in; none for another user.</summary>
    public static IEnumerable<string> GroupsOfServiceAccount(string user) =>
        IsServiceAccount(user, out var @namespace, out _) ? [ServiceAccounts, $"{ServiceAccounts}:{@namespace}"] : [];
}
