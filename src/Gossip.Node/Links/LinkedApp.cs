namespace Gossip.Node.Links;

/// <summary>The web app that serves the requests which other hosts forward.</summary>
/// <param name="Identity">Equal on hosts that run the same app.</param>
/// <param name="ServeAsync">Given a stream and its first message. It ends the stream, and does not throw.</param>
sealed record LinkedApp(Lazy<string> Identity, Func<LinkStream, byte[], Task> ServeAsync);
