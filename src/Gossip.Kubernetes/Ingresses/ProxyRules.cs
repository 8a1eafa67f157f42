namespace Gossip.Kubernetes.Ingresses;

/// <summary>Session affinity by a cookie.</summary>
/// <param name="Path">Null for that of the Ingress's rule.</param>
/// <param name="Attributes">The rest of <c>Set-Cookie</c>, each with a semicolon before it.</param>
sealed record CookieRule(string Name, string? Path, int? ExpiresAfter, bool IsSecure, string Attributes);

/// <summary>What an Ingress's annotations say about the way to its pods.</summary>
sealed class ProxyRules
{
    /// <summary>The size that a response's headers may have. It is what <c>proxy-buffer-size</c> is raised for.</summary>
    public const int MaxHeaderBytes = 256 << 10;

    public ProxyRules(AnnotationReader read)
    {
        var protocol = read.OneOf("backend-protocol", "HTTP", "HTTPS", "GRPC", "GRPCS", "AUTO_HTTP");
        if (protocol is "HTTP" or "HTTPS" or "GRPC" or "GRPCS")
            (IsHttp2, IsTls) = (protocol.StartsWith('G'), protocol.EndsWith('S'));
        FollowsClient = protocol == "AUTO_HTTP";
        ConnectTimeout = read.Seconds("proxy-connect-timeout");
        (ReadTimeout, SendTimeout) = (read.Seconds("proxy-read-timeout"), read.Seconds("proxy-send-timeout"));
        MaxBodySize = read.Size("proxy-body-size", isLimit: true) is > 0 and var size ? size : null;
        Host = read.Template("upstream-vhost");
        ForwardedPrefix = read.Header("x-forwarded-prefix");
        HashBy = read.Template("upstream-hash-by");
        Cookie = read.OneOf("affinity", "cookie") is null ? null : ReadCookie(read);
        DefaultBackend = read.Text("default-backend");
        if (read.Size("proxy-buffer-size") > MaxHeaderBytes) read.Reject("proxy-buffer-size", "at most 256k", restricts: false);
        read.Accept("proxy-buffering", AnnotationReader.IsOff);
        read.Accept("proxy-request-buffering", AnnotationReader.IsOff);
        read.Accept("service-upstream", AnnotationReader.IsOff);
        read.Accept("proxy-http-version", version => version == "1.1");
    }

    /// <summary>Null where the <c>appProtocol</c> of the Service's port decides.</summary>
    public bool? IsHttp2 { get; }

    /// <inheritdoc cref="IsHttp2"/>
    public bool? IsTls { get; }

    /// <summary>The pod gets HTTP/2 if the client speaks it.</summary>
    public bool FollowsClient { get; }

    public TimeSpan? ConnectTimeout { get; }

    /// <summary>How long a request may be idle; null for no limit.</summary>
    public TimeSpan? ReadTimeout { get; }

    /// <summary>Lengthens that for a request with a body.</summary>
    public TimeSpan? SendTimeout { get; }

    public long? MaxBodySize { get; }

    public NginxText? Host { get; }

    public string? ForwardedPrefix { get; }

    public NginxText? HashBy { get; }

    public CookieRule? Cookie { get; }

    /// <summary>The Service that gets requests while a backend has no endpoints; empty for none.</summary>
    public string DefaultBackend { get; }

    static CookieRule ReadCookie(AnnotationReader read)
    {
        string? Part(string name, string more) => read.Read(
            name, $"letters, digits and {more}", text => text.All(c => char.IsAsciiLetterOrDigit(c) || more.Contains(c)) ? text : null);
        static string Attribute(string name, object? value) => value is null ? "" : FormattableString.Invariant($"; {name}={value}");
        read.Accept("affinity-mode", mode => mode == "persistent");
        read.Accept("affinity-canary-behavior", behavior => behavior == "sticky");
        read.Accept("session-cookie-change-on-failure", value => !AnnotationReader.IsOff(value));
        return new CookieRule(
            Part("session-cookie-name", "-_.") ?? "INGRESSCOOKIE", Part("session-cookie-path", "-_./~%"),
            read.Number("session-cookie-expires", 0, int.MaxValue), read.Flag("session-cookie-secure"),
            Attribute("Max-Age", read.Number("session-cookie-max-age", 0, int.MaxValue))
            + Attribute("Domain", Part("session-cookie-domain", "-."))
            + Attribute("SameSite", read.OneOf("session-cookie-samesite", "None", "Lax", "Strict")));
    }
}
