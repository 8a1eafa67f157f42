namespace Gossip.Kubernetes.Security;

/// <summary>The validity of a certificate or token that does not renew itself.</summary>
sealed record LoginLifetime(DateTimeOffset From, DateTimeOffset Until, string Remedy)
{
    public const string WarningPrefix = "your login expires";

    public const string CertificateRemedy =
        "Renew it with 'gossip kubeconfig --merge', which needs the cluster key, or ask an administrator for a new kubeconfig";

    public const string TokenRemedy = "Get a new token with 'kubectl create token'";

    static readonly TimeSpan Notice = TimeSpan.FromDays(31);

    /// <summary>A login of under two months warns in its second half. One for up to a day or two is meant to end, and does not.</summary>
    public string? WarningAt(DateTimeOffset now) => Until - From > TimeSpan.FromDays(2) && Until - now <= Notice && Until - now < now - From
        ? $"{WarningPrefix} at {Until:u}. {Remedy}"
        : null;
}
