using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// Who a client is by the certificate that it showed. Checked once a connection, and again when the cluster's keys change.
/// </summary>
sealed class ClientCertificates(ApiSecurity security, TimeProvider clock)
{
    const string CommonName = "2.5.4.3", Organization = "2.5.4.10";

    static readonly object Key = new();

    sealed record Checked(Authorities By, DateTimeOffset Until, Caller? Who, string Wrong);

    /// <summary>Null without a certificate, and with one that is not believed.</summary>
    /// <param name="wrong">What is wrong with it, or empty.</param>
    public Caller? Identify(HttpContext context, out string wrong)
    {
        wrong = "";
        if (context.Connection.ClientCertificate is not { } shown) return null;
        var (by, now) = (security.Authorities, clock.GetUtcNow());
        var items = context.Features.Get<IConnectionItemsFeature>()?.Items;
        var known = items is not null && items.TryGetValue(Key, out var kept) ? kept as Checked : null;
        if (known is null || !ReferenceEquals(known.By, by) || now > known.Until)
        {
            known = Check(shown, by, now);
            if (items is not null) items[Key] = known;
        }
        wrong = known.Wrong;
        return known.Who;
    }

    static Checked Check(X509Certificate2 shown, Authorities by, DateTimeOffset now)
    {
        var lifetime = new LoginLifetime(shown.NotBefore, shown.NotAfter, LoginLifetime.CertificateRemedy);
        if (!by.IsOurs(shown, now, out var why))
            return new Checked(by, now, null, $"the client's certificate is not accepted: {why.TrimEnd('.')}. {lifetime.Remedy}");
        var (name, groups) = ("", new List<string>());
        foreach (var part in shown.SubjectName.EnumerateRelativeDistinguishedNames())
        {
            if (part.HasMultipleElements) continue;
            if (part.GetSingleElementType().Value == CommonName) name = part.GetSingleElementValue() ?? "";
            else if (part.GetSingleElementType().Value == Organization) groups.Add(part.GetSingleElementValue() ?? "");
        }
        return name.Length == 0
            ? new Checked(by, now, null, "the client's certificate names no user: its subject has no CN")
            : new Checked(by, lifetime.Until, Caller.Known(name, groups) with { Lifetime = lifetime }, "");
    }
}
