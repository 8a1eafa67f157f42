using System.Net.Http.Headers;

namespace Gossip.Dashboard.Loopback;

/// <summary>The way to a node's API, with the user's credentials.</summary>
/// <param name="Server">Ends with a slash.</param>
sealed record NodeLink(Uri Server, HttpMessageInvoker Invoker, AuthenticationHeaderValue? Authorization);
