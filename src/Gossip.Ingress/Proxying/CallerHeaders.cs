using System.Collections.Frozen;
using Gossip.Ingress.Routing;

namespace Gossip.Ingress.Proxying;

/// <summary>Tells the pod who called and by which name. What a caller claims about that itself is not passed on.</summary>
static class CallerHeaders
{
    /// <summary>Frameworks trust these to come from the proxy. CGI turns <c>Proxy</c> into <c>HTTP_PROXY</c>.</summary>
    static readonly FrozenSet<string> Reserved = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Forwarded", "X-Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix", "X-Forwarded-Proto",
        "X-Forwarded-Protocol", "X-Forwarded-Scheme", "X-Forwarded-Server", "X-Forwarded-Ssl", "X-Original-Forwarded-For", "X-Real-IP",
        "X-Scheme", "Proxy");

    /// <summary>CGI and WSGI servers make no difference between X_Real_IP and X-Real-IP.</summary>
    public static bool IsReserved(string name) => Reserved.Contains(name.Replace('_', '-'));

    public static void Add(Call call, HttpRequestMessage request)
    {
        var caller = call.Caller?.ToString();
        Add("X-Forwarded-For", caller);
        Add("X-Real-IP", caller);
        Add("X-Forwarded-Host", call.Authority);
        Add("X-Forwarded-Port", call.Port);
        Add("X-Forwarded-Proto", call.Request.Scheme);

        void Add(string name, string? value)
        {
            if (value is not null) request.Headers.TryAddWithoutValidation(name, value);
        }
    }
}
