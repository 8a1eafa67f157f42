namespace Gossip.AspNetCore;

/// <summary>
/// What follows a <see cref="RequestHead"/> on its stream. These are the app's calls to its web server, not HTTP: the receiving host makes
/// the same calls to its own server, which so frames the response, enforces limits and reports errors as for a direct request.
/// </summary>
static class HttpMessage
{
    /// <summary>In both directions: a part of a body, or of an upgraded connection.</summary>
    public const byte Data = 1;

    /// <summary>To the receiving host, with <see cref="BodyLimits"/>. Until then the body stays unread, so it needs no copy.</summary>
    public const byte ReadBody = 2;

    /// <summary>To the instance's host, with the trailers.</summary>
    public const byte BodyEnd = 3;

    /// <summary>In both directions: reading the body has failed, or the app has thrown.</summary>
    public const byte Error = 4;

    /// <summary>The request for a client certificate that the handshake did not ask for, and its response.</summary>
    public const byte Certificate = 5;

    /// <summary>A <see cref="ResponseHead"/>.</summary>
    public const byte Head = 6;

    /// <summary>The response is complete, and the app goes on. With the trailers.</summary>
    public const byte Complete = 7;

    /// <summary>The app has returned. With the trailers, unless the response was complete before.</summary>
    public const byte End = 8;

    /// <summary>The app has aborted the request, perhaps with an error code of HTTP/2 or 3.</summary>
    public const byte Abort = 9;

    /// <summary>A body had the wrong size, after which Kestrel does not reuse a connection of HTTP/1.1.</summary>
    public const byte CloseConnection = 10;

    /// <summary>The app has asked to close the client's connection, whatever its protocol.</summary>
    public const byte RequestClose = 11;

    /// <summary>To the receiving host: the app waits for more of the body. With the number of bytes that it has.</summary>
    public const byte NeedData = 12;

    /// <summary>To the receiving host, before the last message: the <see cref="MetricsTags"/>.</summary>
    public const byte Metrics = 13;

    /// <summary>To the receiving host, in place of a response: a <see cref="AspNetCore.HandBack"/>.</summary>
    public const byte HandBack = 14;

    /// <summary>To the receiving host, before <see cref="ReadBody"/>: keep a copy, because the request may be handed back.</summary>
    public const byte KeepBody = 15;
}
