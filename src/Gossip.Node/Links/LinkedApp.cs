namespace Gossip.Node.Links;

/// <summary>The web app that serves the requests which other hosts forward.</summary>
/// <param name="Identity">Equal on hosts that run the same app with the same settings.</param>
/// <param name="ServeAsync">Given a stream and its first message. It ends the stream, and does not throw.</param>
sealed record LinkedApp(Func<string> Identity, Func<LinkStream, byte[], Task> ServeAsync);
