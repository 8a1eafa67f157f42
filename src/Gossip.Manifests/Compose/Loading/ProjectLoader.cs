using System.Text.Json.Nodes;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;
using Variables = System.Collections.Generic.Dictionary<string, string>;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Finds a project's name and variables, and combines its files with those that they extend and include.</summary>
sealed class ProjectLoader(ConvertContext context)
{
    const string NameVariable = "COMPOSE_PROJECT_NAME";

    readonly Diagnostics diagnostics = context.Diagnostics;
    readonly ExpansionBudget budget = context.Budget;
    readonly Interpolator interpolator = new(context.Diagnostics, context.Budget);
    readonly HashSet<string> including = new(StringComparer.Ordinal);
    int filesRead;

    /// <summary>Null if the files are not YAML. After other errors, the project is what could be read.</summary>
    public Project? Load(IReadOnlyList<SourceFile> files)
    {
        var errors = diagnostics.Errors.Count;
        YamlDocument[] documents = [.. files.SelectMany(file => YamlDocument.ReadAll(file, diagnostics, budget))];
        if (diagnostics.Errors.Count > errors) return null;
        var start = new Entry(new Origin(files[0].Path, new Position(1, 1), ""));
        var directory = context.Files.FullPath(files[0].Directory);
        var envFiles = context.Options.EnvFiles.Select(path => new Entry(new Origin("--env-file", default, "")) { Text = path });
        var variables = ReadVariables(context.Environment, [.. envFiles], files[0].Directory);
        var name = variables[NameVariable] = NameOf(documents, directory, variables, start);
        including.UnionWith(files.Select(file => context.Files.FullPath(file.Path)));
        var project = new Project(name, directory, Combine(documents, directory, variables).Or(start), variables);
        return new Resolver(project, interpolator, context).Resolve();
    }

    string NameOf(YamlDocument[] documents, string directory, Variables variables, Entry start)
    {
        var written = documents.Select(document => document.Root["name"]).OfType<JsonValue>().LastOrDefault();
        string?[] choices =
        [
            context.Options.Name, variables.GetValueOrDefault(NameVariable),
            new Interpolator(new Diagnostics(), budget).Expand(written?.ToString() ?? "", variables.GetValueOrDefault, start),
            Path.GetFileName(Path.TrimEndingDirectorySeparator(directory)),
        ];
        var chosen = choices.FirstOrDefault(choice => !string.IsNullOrEmpty(choice)) ?? "";
        var name = string.Concat(chosen.ToLowerInvariant().Where(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')).TrimStart('_', '-');
        if (name.Length == 0) diagnostics.Error(start, "has no project name with a letter or digit: add 'name:', or pass --name");
        return name;
    }

    /// <param name="named">The env files; if there are none, the directory's <c>.env</c> is read.</param>
    Variables ReadVariables(IReadOnlyDictionary<string, string> outer, IReadOnlyList<Entry> named, string directory)
    {
        var variables = new Variables(outer, StringComparer.Ordinal);
        var usual = directory == "." ? ".env" : Path.Combine(directory, ".env");
        foreach (var file in named.Count > 0 ? named.Select(Open).OfType<SourceFile>() : context.ReadText(usual) is { } one ? [one] : [])
            foreach (var (name, value) in new EnvFile(file, interpolator, diagnostics, budget).Read(outer.GetValueOrDefault, variables))
            {
                if (!outer.ContainsKey(name)) variables[name] = value.Text!;
                if (name == "COMPOSE_FILE") diagnostics.Warn(value, "has no effect: name each file with -f");
            }
        return variables;
    }

    Entry Combine(IEnumerable<YamlDocument> documents, string directory, Variables variables)
    {
        var merged = new Entry(new Origin("", default, ""));
        var bases = new Extends(diagnostics, budget, file => Open(file) is { } source
            ? Read(YamlDocument.ReadAll(source, diagnostics, budget), source.Directory, variables)
            : null);
        foreach (var document in documents)
        {
            var root = Read([document], directory, variables);
            foreach (var include in root["include"].Items) root = Import(root, Include(include, variables));
            merged = Merger.Merge(merged, bases.Resolve(root.Without("include")), "", budget);
        }
        return Merger.WithoutResets(merged);
    }

    Entry Read(IEnumerable<YamlDocument> documents, string directory, Variables variables) => documents
        .Select(document => new FileReader(document, directory, variables, interpolator, context).Read())
        .Aggregate(new Entry(new Origin("", default, "")), (under, over) => Merger.Merge(under, over, "", budget));

    Entry Include(Entry include, Variables outer)
    {
        var nothing = include.AsText(null);
        string[] paths = [.. include["path"].Texts];
        if (paths.Any(including.Contains))
        {
            diagnostics.Error(include, "leads back to a file that includes it: remove the cycle");
            return nothing;
        }
        SourceFile[] files = [.. include["path"].Items.Select(Open).OfType<SourceFile>()];
        if (files.Length == 0) return nothing;
        var directory = include["project_directory"].Text ?? files[0].Directory;
        including.UnionWith(paths);
        budget.Spend(outer.Count * sizeof(long), include); // they are copied
        var included = Combine(
            files.SelectMany(file => YamlDocument.ReadAll(file, diagnostics, budget)), directory,
            ReadVariables(outer, include["env_file"].Items, directory));
        including.ExceptWith(paths);
        return included;
    }

    /// <summary>What the including file says of an included resource overrides it.</summary>
    Entry Import(Entry root, Entry included)
    {
        if (included[ComposeKeys.Replicated] is { IsSet: true } line && !root[ComposeKeys.Replicated].IsSet)
            diagnostics.Warn(line, "has no effect in an included file: add it to the project's own");
        return Merger.Merge(included.Without("name").Without("version").Without(ComposeKeys.Replicated), root, "", budget);
    }

    SourceFile? Open(Entry path)
    {
        if (++filesRead > ComposeLimits.Files)
        {
            diagnostics.Error(path, $"makes the project read more than {ComposeLimits.Files} files: combine some");
            return null;
        }
        return context.ReadRequired(path);
    }
}
