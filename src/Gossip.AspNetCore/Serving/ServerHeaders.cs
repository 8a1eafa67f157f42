using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

/// <summary>As with Kestrel, the keys and values are copies, so the app may change headers while it enumerates those.</summary>
class ServerHeaders : HeaderDictionary, IHeaderDictionary
{
    public ServerHeaders(Header[] headers) : base(new Dictionary<string, StringValues>(headers, StringComparer.OrdinalIgnoreCase)) { }

    protected ServerHeaders() { }

    ICollection<string> IDictionary<string, StringValues>.Keys => new HashSet<string>(Keys, StringComparer.OrdinalIgnoreCase);

    ICollection<StringValues> IDictionary<string, StringValues>.Values => [.. Values];
}
