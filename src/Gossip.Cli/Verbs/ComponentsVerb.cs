using System.CommandLine;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Formats.Score;

namespace Gossip.Cli.Verbs;

/// <summary>What Score workloads can ask for, and which of them do.</summary>
static class ComponentsVerb
{
    public static Command Create()
    {
        var name = new Argument<string?>("name") { Arity = ArgumentArity.ZeroOrOne, Description = "A component to show in full" };
        var ns = new Option<string?>("--namespace", "-n") { Description = "Only what serves this namespace, and only the users in it" };
        var yaml = new Option<bool>("--yaml") { Description = "Print the manifests, to start a component of your own from" };
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var command = new Command("components", """
            List the components that Score workloads can use, and their users.

            Publish one with 'gossip apply', and remove it with 'gossip delete'.

            Examples:
              gossip components
              gossip components postgres
              gossip components redis --yaml > redis.yaml
            """) { name, ns, yaml, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(json) && parsed.GetValue(yaml)) throw new CliFailure("choose either --json or --yaml", 2);
            using var node = server.Connect(parsed);
            var isServerNamed = parsed.GetResult(server) is { Implicit: false }
                || Environment.GetEnvironmentVariable(ServerOption.Variable) is not null;
            var (all, wanted) = (await ReadAsync(node, parsed.GetValue(ns), needsCluster: isServerNamed, cancel), parsed.GetValue(name));
            ComponentReport[] shown = [.. all.Where(each => wanted is null || each.Name == wanted)];
            if (shown.Length == 0)
                throw new CliFailure($"there is no component '{wanted}': use one of {Field.List(all.Select(each => each.Name))}");
            if (parsed.GetValue(json)) Output.Json(shown, ReportJson.Default.ComponentReportArray);
            else if (parsed.GetValue(yaml)) Output.Document(string.Join("---\n", shown.Select(each => each.Manifest)));
            else if (wanted is null) List(shown);
            else Show(shown);
            return 0;
        });
        return command;
    }

    /// <summary>After applying or deleting components, names the workloads that still have another version.</summary>
    public static async Task NoteUsersAsync(NodeClient node, IEnumerable<Application> applications, CancellationToken cancel)
    {
        var changed = applications.Where(each => each.Format == FileFormats.Component)
            .Select(each => (each.Name, each.Namespace == Inventory.ComponentsNamespace ? "" : each.Namespace)).ToHashSet();
        if (changed.Count == 0) return;
        try
        {
            foreach (var each in await ReadAsync(node, null, needsCluster: true, cancel))
            {
                if (each.Scope == ComponentReport.BuiltIn || !changed.Contains((each.Name, each.Namespace))) continue;
                if (each.Deleted)
                    Output.Note($"the component {each.Name} is still in use; these keep their copy of it: {Names(each.Users)}");
                else if (each.Users.Where(user => user.Outdated).ToArray() is [_, ..] outdated)
                    Output.Note($"these keep the earlier version of {each.Name} until they are applied again: {Names(outdated)}");
            }
        }
        catch (CliFailure failed)
        {
            Output.Note($"cannot tell who uses the components: {failed.Message}");
        }

        static string Names(UserReport[] users) => Field.List(users.Select(user => $"{user.Namespace}/{user.Workload}"));
    }

    static async Task<ComponentReport[]> ReadAsync(NodeClient node, string? @namespace, bool needsCluster, CancellationToken cancel)
    {
        var (store, diagnostics) = (new ApiObjectStore(node), new Diagnostics());
        IReadOnlyList<Inventory> applied = [];
        try
        {
            applied = @namespace is null
                ? await store.InventoriesAsync("", cancel)
                : await new Applier(store).ReadAppliedAsync(@namespace, cancel);
        }
        catch (CliFailure failed) when (!needsCluster)
        {
            Output.Note($"showing only the built-in components, without users: {failed.Message}");
        }
        var reports = ComponentReport.AllOf(applied, diagnostics);
        foreach (var warning in diagnostics.Warnings) Output.Note($"warning: {warning}");
        return reports;
    }

    static void List(ComponentReport[] components)
    {
        var table = new TextTable("NAME", "SCOPE", "INPUTS", "OUTPUTS", "USED BY");
        foreach (var each in components)
            table.Add(
                each.Name, new Cell(ScopeOf(each), each.Deleted ? Tone.Bad : Tone.Plain),
                string.Join(", ", each.Inputs.Select(input => input.Name)),
                string.Join(", ", each.Outputs.Select(output => output.Name)), string.Join(", ", each.Users.Select(NameOf).Distinct()));
        Screen.Draw(table.Draw());
    }

    static void Show(ComponentReport[] namesakes)
    {
        for (var i = 0; i < namesakes.Length; i++)
        {
            if (i > 0) Output.Line();
            Show(namesakes[i]);
        }
    }

    static void Show(ComponentReport component)
    {
        Output.Line($"{component.Name} ({ScopeOf(component)}){(component.Description.Length > 0 ? ": " : "")}{component.Description}");
        Output.Line($"Provides: type {component.Type}, {(component.Class.Length > 0 ? $"class {component.Class}" : "any class")}");
        Output.Line($"Needs:    {Field.List(component.Needs)}");
        Output.Line($"Outputs:  {Field.List(component.Outputs.Select(output => output.Secret ? $"{output.Name} (secret)" : output.Name))}");
        Output.Line($"Used by:  {Field.List(component.Users.Select(user => $"{NameOf(user)} as {user.Instance}"))}");
        if (component.Inputs.Length == 0) return;
        Output.Line();
        var inputs = new TextTable("INPUT", "TYPE", "DEFAULT", "DESCRIPTION");
        foreach (var input in component.Inputs)
            inputs.Add(input.Name, input.Type, input.Required ? "(required)" : Scope.TextOf(input.Default), input.Description);
        Screen.Draw(inputs.Draw());
    }

    static string ScopeOf(ComponentReport component) =>
        $"{component.Scope} {component.Namespace}".Trim() + (component.Deleted ? ", deleted" : "");

    static string NameOf(UserReport user) => $"{user.Namespace}/{user.Workload}{(user.Outdated ? " (outdated)" : "")}";
}
