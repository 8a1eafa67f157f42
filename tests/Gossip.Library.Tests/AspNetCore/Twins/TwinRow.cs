namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Requests that must have the same result at the instance's host and through another.</summary>
/// <param name="Expected">Texts that the transcript has in this order, so that two equal failures do not pass.</param>
sealed record TwinRow(string Name, Func<TwinClient, Task> SendAsync, params string[] Expected)
{
    /// <summary>A row of one request, such as <c>GET text</c>, with a header on each further line.</summary>
    public TwinRow(string name, string request, params string[] expected) : this(name, client => client.SendAsync(request), expected) { }

    /// <summary>A row of one request with a body.</summary>
    public TwinRow(string name, string request, byte[] body, params string[] expected)
        : this(name, client => client.SendAsync(request, new ByteArrayContent(body)), expected) { }

    public static IReadOnlyList<TwinRow> All { get; } =
    [
        .. SecurityRows.All, .. MiddlewareRows.All, .. ServerRows.All, .. BodyRows.All, .. MvcRows.All, .. SocketRows.All, .. GrpcRows.All,
        .. FirstPassRows.All,
    ];

    /// <summary>The major versions of HTTP that can carry these requests.</summary>
    public int[] Versions { get; init; } = [1, 2];

    /// <summary>The app responds before the handler, so no instance may start or wake.</summary>
    public bool StartsNothing { get; init; }

    /// <summary>The client library decides how many requests it sends, as in long polling.</summary>
    public bool RequestCountVaries { get; init; }

    public bool NeedsExplicitRouting { get; init; }
}
