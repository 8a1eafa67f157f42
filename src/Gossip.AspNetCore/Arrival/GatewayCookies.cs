using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

/// <summary>The cookies that the instance's host has set. A gateway's callbacks run later, and may renew a login that has ended.</summary>
sealed class GatewayCookies(ResponseHead head)
{
    readonly StringValues ofInstance = FirstPassCookies.SetBy(head);

    /// <summary>Puts them in place of the gateway's own, after its callbacks.</summary>
    public void Restore(IHeaderDictionary headers)
    {
        if (ofInstance.Count == 0) return;
        headers.SetCookie = StringValues.Concat(FirstPassCookies.NotReplaced(headers.SetCookie, ofInstance), ofInstance);
    }
}
