using System.Net;
using System.Net.Sockets;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using CNameRecord = ARSoft.Tools.Net.Dns.CNameRecord;
using NsRecord = ARSoft.Tools.Net.Dns.NsRecord;
using PtrRecord = ARSoft.Tools.Net.Dns.PtrRecord;
using SrvRecord = ARSoft.Tools.Net.Dns.SrvRecord;
using TxtRecord = ARSoft.Tools.Net.Dns.TxtRecord;

namespace Gossip.Networking.Names;

/// <summary>
/// Answers DNS for the pods of this machine: the cluster's names from the node's own tables, all others by asking whom the machine asks.
/// </summary>
sealed class NameServer : IDisposable
{
    /// <summary>How long a caller may believe an answer, seconds: pods come and go.</summary>
    public const int Lifetime = 5;

    /// <summary>A longer chain of ExternalNames is taken for a loop.</summary>
    const int MaxAliases = 8;

    static readonly DomainName Zone = DomainName.Parse(AddressPlan.Domain);

    readonly DnsServer server;
    readonly DatagramTransport datagrams;
    readonly TcpServerTransport streams;
    readonly Upstream others;
    readonly IPEndPoint at;
    volatile NameTable names = new([]);
    volatile DockerNames? dockerNames;

    /// <exception cref="SocketException">Somebody else answers there already, or the address is not this machine's.</exception>
    public NameServer(IPEndPoint at, Func<IReadOnlyList<IPEndPoint>> upstream)
    {
        this.at = at;
        others = new Upstream(upstream, at);
        datagrams = new DatagramTransport(at);
        try
        {
            datagrams.Bind(); // the library starts in the background; who has the port must be known now
            server = new DnsServer(datagrams, streams = new TcpServerTransport(at));
            server.QueryReceived += AnswerAsync;
            server.Start();
        }
        catch
        {
            datagrams.Dispose();
            throw;
        }
    }

    /// <summary>Answers by these names from now on.</summary>
    public void Use(NameTable table, DockerNames? byCaller = null)
    {
        names = table;
        dockerNames = byCaller;
        datagrams.Forget();
    }

    async Task AnswerAsync(object sender, QueryReceivedEventArgs asked)
    {
        if (asked.Query is not DnsMessage query) return;
        var response = query.CreateResponseInstance();
        asked.Response = response;
        if (query.Questions is not [var question] || query.OperationCode != OperationCode.Query)
        {
            response.ReturnCode = ReturnCode.NotImplemented;
            return;
        }
        var name = question.Name.ToString().TrimEnd('.');
        var caller = Ipv4.TryParse(asked.RemoteEndpoint.Address.ToString()) ?? default;
        var forCaller = dockerNames?.Find(name, caller);
        if (forCaller is not null || names.IsOurs(name))
        {
            response.IsAuthoritiveAnswer = true;
            response.IsRecursionAllowed = true;
            await AnswerOwnAsync(question, forCaller, response).ConfigureAwait(false);
            return;
        }
        var options = new DnsQueryOptions
        {
            IsRecursionDesired = query.IsRecursionDesired,
            IsCheckingDisabled = query.IsCheckingDisabled,
            EDnsOptions = query.EDnsOptions,
        };
        var answer = await UpstreamOf(caller).QueryAsync(question, options).ConfigureAwait(false);
        if (answer is null)
        {
            response.ReturnCode = ReturnCode.ServerFailure;
            return;
        }
        response.ReturnCode = answer.ReturnCode;
        response.IsRecursionAllowed = true;
        response.AnswerRecords.AddRange(answer.AnswerRecords);
        response.AuthorityRecords.AddRange(answer.AuthorityRecords);
    }

    Upstream UpstreamOf(Ipv4 caller) => dockerNames?.ServersOf(caller) is [_, ..] own
        ? new Upstream(() => [.. own.Select(address => new IPEndPoint(IPAddress.Parse(address), 53))], at)
        : others;

    /// <summary>Follows an ExternalName to its target, which may be a name of the cluster, or another ExternalName.</summary>
    /// <param name="forCaller">What the name means to this caller; null for the same as to all.</param>
    async Task AnswerOwnAsync(DnsQuestion question, NameAnswer? forCaller, DnsMessage response)
    {
        var (table, name, type) = (names, question.Name, question.RecordType);
        for (var aliases = 0; aliases <= MaxAliases; aliases++)
        {
            var text = name.ToString().TrimEnd('.');
            var known = aliases == 0 ? forCaller : null;
            if (known is null && !table.IsOurs(text))
            {
                response.AnswerRecords.AddRange(await AskOthersAsync(name, type).ConfigureAwait(false));
                return;
            }
            known ??= table.Find(text);
            if (known is not { Alias.Length: > 0 } || !DomainName.TryParse(known.Alias, out var target))
            {
                Answer(name, type, known, response);
                return;
            }
            response.AnswerRecords.Add(new CNameRecord(name, Lifetime, name = target!));
            if (type == RecordType.CName) return;
        }
        response.AnswerRecords.Clear();
        response.ReturnCode = ReturnCode.ServerFailure;
    }

    static void Answer(DomainName name, RecordType type, NameAnswer? known, DnsMessage response)
    {
        DnsRecordBase[] records = known is null
            ? []
            : [.. RecordsOf(name, known).Where(one => type == RecordType.Any || one.RecordType == type)];
        // Most clients take the first address.
        if (known is not { IsOrdered: true }) Random.Shared.Shuffle(records);
        response.AnswerRecords.AddRange(records);
        if (type == RecordType.Srv && known is not null)
            response.AdditionalRecords.AddRange(known.Targets.DistinctBy(target => (target.Host, target.Address))
                .Select(target => AddressRecord(DomainName.Parse(target.Host), target.Address)));
        if (known is null or { IsUnready: true }) response.ReturnCode = ReturnCode.NxDomain;
        if (records.Length == 0) response.AuthorityRecords.Add(Authority()); // says how long "there is none" may be cached
    }

    static IEnumerable<DnsRecordBase> RecordsOf(DomainName name, NameAnswer known)
    {
        foreach (var address in known.Addresses) yield return AddressRecord(name, address);
        foreach (var pointer in known.Pointers) yield return new PtrRecord(name, Lifetime, DomainName.Parse(pointer));
        foreach (var target in known.Targets.DistinctBy(target => (target.Host, target.Port)))
            yield return new SrvRecord(name, Lifetime, 0, 100, target.Port, DomainName.Parse(target.Host));
        if (known.Text.Length > 0) yield return new TxtRecord(name, Lifetime, known.Text);
        if (!name.Equals(Zone)) yield break;
        yield return Authority();
        yield return new NsRecord(Zone, Lifetime, DomainName.Parse(NameTable.Server));
    }

    static SoaRecord Authority() => new(
        Zone, Lifetime, DomainName.Parse(NameTable.Server), DomainName.Parse($"hostmaster.{AddressPlan.Domain}"),
        1, 7200, 1800, 86400, Lifetime);

    async Task<List<DnsRecordBase>> AskOthersAsync(DomainName name, RecordType type) =>
        (await others.QueryAsync(new DnsQuestion(name, type, RecordClass.INet), new() { IsRecursionDesired = true })
            .ConfigureAwait(false))?.AnswerRecords ?? [];

    static ARecord AddressRecord(DomainName name, Ipv4 address) => new(name, Lifetime, IPAddress.Parse(address.ToString()));

    public void Dispose()
    {
        try
        {
            server.Stop();
        }
        catch (AggregateException stopped) when (stopped.InnerExceptions.All(inner => inner is OperationCanceledException))
        {
            // The library's loops had not begun yet, so they close nothing.
        }
        datagrams.Dispose();
        streams.Dispose();
    }
}
