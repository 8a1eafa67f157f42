using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Network;

namespace Gossip.Cli.Verbs;

/// <summary>Shows and changes the pool of floating addresses.</summary>
static class AddressVerb
{
    public static Command Create()
    {
        var server = ServerOption.Create();
        var json = ServerOption.Json();
        server.Recursive = json.Recursive = true;
        var command = new Command("address", """
            Show or change the pool of floating addresses.

            One node at a time holds each address, and another takes it when that node stops
            or dies. The first address serves the API and the Ingress. LoadBalancer Services
            and published Compose ports get the first one at which their ports are free.

            Examples:
              gossip address
              gossip address add 192.168.1.50
              gossip address add 192.168.1.60-192.168.1.69 192.168.1.80/29
              gossip address remove 192.168.1.69
            """) { server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var node = server.Connect(parsed);
            Print(await AddressPool.ReadAsync(node, cancel), parsed.GetValue(json));
            return 0;
        });
        command.Subcommands.Add(Change("add", server, json, """
            Add free IPv4 addresses of the machines' network to the pool.

            Exits with 1 if no node can hold one that is in use. It stays in the pool.
            """));
        command.Subcommands.Add(Change("remove", server, json, "Remove addresses from the pool. Their Services get others."));
        return command;
    }

    static Command Change(string verb, Option<string> server, Option<bool> json, string description)
    {
        var addresses = new Argument<string[]>("address")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = $"Addresses, ranges or CIDR blocks; a pool has at most {FloatingPool.MaxAddresses} addresses",
        };
        var command = new Command(verb, description) { addresses };
        command.SetAction(async (parsed, cancel) =>
        {
            var texts = parsed.GetValue(addresses)!;
            if (FloatingPool.TryParse(texts, out var named) is { } problem) throw new CliFailure(problem, 2);
            using var first = server.Connect(parsed);
            await AddressPool.ReadAsync(first, cancel);
            // A node's own address keeps working, whatever becomes of the pool.
            var isRemoved = verb == "remove" && named.Any(address => $"{address}" == first.Address.Host);
            using var own = isRemoved && (await first.MembersAsync(cancel)).First(member => member.Self).ApiUrl is var url
                ? new NodeClient(url, credentials: first.Credentials)
                : null;
            var node = own ?? first;
            await AddressPool.ChangeAsync(node, verb, texts, cancel);
            var pool = await AddressPool.UntilHeldAsync(node, cancel);
            if (isRemoved || parsed.GetResult(server) is not { Implicit: false }) MoveKubeconfig(first.Address, node, pool, isRemoved);
            Print(pool, parsed.GetValue(json));
            return verb == "add" && pool.Addresses.Any(one => one is { Used: true, Holder: "" }) ? 1 : 0;
        });
        return command;
    }

    /// <summary>The floating address may be out of this user's reach, as behind a tunnel or a proxy.</summary>
    static void MoveKubeconfig(Uri from, NodeClient node, AddressPool pool, bool isRemoved)
    {
        var to = from is { HostNameType: UriHostNameType.IPv4, IsLoopback: false } && pool.ApiLike(from) is { } floating
            && floating != from && node.Credentials.Check(floating) == LoginState.Works ? floating
            : isRemoved ? node.Address
            : null;
        if (to is null || Kubeconfig.Logins().FirstOrDefault(login => login.Server == from) is not { } login) return;
        Kubeconfig.Move(from, to, login.File);
        Output.Note($"{login.File} now uses {Failover.NameOf(to)}");
    }

    static void Print(AddressPool pool, bool json)
    {
        if (json) Output.Json(pool, ResponseJson.Default.AddressPool);
        else if (pool.Addresses.Count == 0) Output.Line("There are no floating addresses. Add one with: gossip address add ADDRESS");
        else
        {
            var table = new TextTable("ADDRESS", "HOLDER", "SERVES", "PROBLEM");
            foreach (var (index, one) in pool.Addresses.Index())
                table.Add(
                    one.Address, one.Holder.Length > 0 || !one.Used ? one.Holder : new Cell("none", Tone.Bad),
                    string.Join(", ", index == 0 ? ["API", "Ingress", .. one.Services] : one.Services), new Cell(one.Problem, Tone.Bad));
            foreach (var one in pool.Pending) table.Add("<pending>", "", one.Service, new Cell(one.Problem, Tone.Bad));
            Screen.Draw(table.Draw());
        }
    }
}
