using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security.Tokens;

/// <summary>
/// Passwords for programs that cannot show a client certificate. One stands for the certificate that it was issued to, on the paths of
/// one module. Like the certificate, it ends at its date or when the cluster's key is rotated.
/// </summary>
sealed class LoginTokens(ApiSecurity security, string module)
{
    const string Scheme = "Basic ";

    static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(30);

    readonly TokenSeal seal = TokenSeal.Of(security.Keyring, $"gossip {module} logins");

    /// <summary>Of HTTP basic authentication, whose user name is ignored. Null for none, and for the empty one that skopeo sends.</summary>
    public static string? PasswordOf(HttpRequest request)
    {
        var header = request.Headers.Authorization.ToString();
        if (!header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        var encoded = header[Scheme.Length..];
        if (!Base64.IsValid(encoded)) return encoded; // rejected as any other wrong token is
        return Encoding.UTF8.GetString(Convert.FromBase64String(encoded)).Split(':', 2)[^1].Trim() is { Length: > 0 } password
            ? password
            : null;
    }

    /// <summary>Null unless the caller is who its certificate says. Issued for a token, a login would outlive its revocation.</summary>
    public (string Token, DateTimeOffset Expires)? Issue(HttpContext context, Caller caller, DateTimeOffset now)
    {
        if (context.Connection.ClientCertificate is not { } certificate || context.Request.Headers.Authorization.Count > 0
            || Impersonation.IsAsked(context.Request)) return null;
        var expires = Math.Min(new DateTimeOffset(certificate.NotAfter).ToUnixTimeSeconds(), (now + MaxLifetime).ToUnixTimeSeconds());
        var claims = new JsonObject
        {
            ["sub"] = caller.Name,
            ["groups"] = new JsonArray([.. caller.Groups.Select(group => (JsonNode)group)]),
            ["exp"] = expires,
        };
        return (seal.SignClaims(Encoding.UTF8.GetBytes(claims.ToJsonString())), DateTimeOffset.FromUnixTimeSeconds(expires));
    }

    /// <summary>Whose it is, or else what is wrong with it. Null if it is not one of these.</summary>
    public (Caller? Who, string Wrong)? Open(string token, DateTimeOffset now)
    {
        if (seal.OpenClaims(token) is not { } json) return null;
        var claims = JsonNode.Parse(json)!;
        var expires = DateTimeOffset.FromUnixTimeSeconds((long)claims["exp"]!);
        return now > expires
            ? (null, $"the login expired at {expires:u}. Run 'gossip image login' again")
            : (Caller.Known((string)claims["sub"]!, claims["groups"]!.AsArray().Select(group => (string)group!)), "");
    }
}
