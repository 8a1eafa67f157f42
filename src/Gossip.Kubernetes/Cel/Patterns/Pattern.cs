using System.Text;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>
/// A regular expression as a Thompson automaton. A search advances all its possible states together, in order of preference, so it takes
/// time linear in the text and finds the match that backtracking would (Pike's algorithm). Immutable.
/// </summary>
sealed class Pattern
{
    /// <summary>Of instructions and of the nodes that they come from. Nested counted repetitions multiply. Go's limit is similar.</summary>
    const int MaxSize = 3_000_000;

    /// <summary>The steps of a search between two checks of its meter.</summary>
    const int StepsPerCheck = 1_024;

    const string TooLarge = "error parsing regexp: expression too large";

    const int Matched = 0;

    /// <summary>Tests a letter or a boundary and goes on to Next. Without a test it goes on to both, and prefers Next.</summary>
    readonly record struct Instruction(PatternNode? Test, int Next, int Other = 0);

    readonly record struct Thread(int Instruction, int Start);

    readonly List<Instruction> program = [default];
    readonly int entry;
    int size;

    public Pattern(PatternNode root, Meter meter) => entry = Emit(root, Matched, meter);

    /// <summary>What is wrong with a pattern in a schema or an expression; null if nothing is.</summary>
    public static string? ProblemOf(string source)
    {
        if (source.Length > Syntax.Parser.MaxLength) return $"the pattern has over {Syntax.Parser.MaxLength} characters";
        try
        {
            // It is not compiled, because a short pattern can have a long program.
            var parsed = PatternParser.Parse(source, new Meter(Meter.MaxTime, Meter.MaxBytes, CancellationToken.None));
            return SizeOf(parsed) <= MaxSize ? null : TooLarge;
        }
        catch (Exception failed) when (failed is CelException or LimitExceededException)
        {
            return failed is CelException ? failed.Message : TooLarge;
        }
    }

    public bool IsMatch(string text, Meter meter) => new Search(this, text, meter).Find(0) is not null;

    static double SizeOf(PatternNode node) => 1 + node switch
    {
        PatternNode.Sequence sequence => sequence.Parts.Sum(SizeOf),
        PatternNode.Choice choice => choice.Alternatives.Sum(SizeOf),
        PatternNode.Repeat repeat => Math.Max(1, repeat.Max ?? repeat.Min) * SizeOf(repeat.Body),
        _ => 0,
    };

    /// <summary>The leftmost matches that do not overlap.</summary>
    public IEnumerable<string> FindAll(string text, Meter meter)
    {
        var search = new Search(this, text, meter);
        for (int from = 0, lastEnd = -1; from <= text.Length && search.Find(from) is var (start, end); lastEnd = end)
        {
            if (end > lastEnd) yield return text[start..end]; // not an empty match right after another
            from = end > start ? end : end + Width(LetterAt(text, end));
        }
    }

    /// <returns>The first instruction of the node, which ends by going to <paramref name="next"/>.</returns>
    int Emit(PatternNode node, int next, Meter meter)
    {
        meter.Check();
        if (++size > MaxSize) throw new CelException(TooLarge);
        return node switch
        {
            PatternNode.Sequence sequence => Enumerable.Reverse(sequence.Parts).Aggregate(next, (after, part) => Emit(part, after, meter)),
            PatternNode.Choice choice =>
                choice.Alternatives.ConvertAll(one => Emit(one, next, meter)).Aggregate((first, second) => Add(new(null, first, second))),
            PatternNode.Repeat repeat => EmitRepeat(repeat, next, meter),
            _ => Add(new(node, next)),
        };
    }

    int EmitRepeat(PatternNode.Repeat repeat, int exit, Meter meter)
    {
        var first = exit;
        if (repeat.Max is null)
        {
            var loop = Add(default);
            var body = Emit(repeat.Body, loop, meter);
            program[loop] = Fork(body);
            first = repeat.Min > 0 ? body : Add(Fork(body));
        }
        for (var optional = repeat.Min; optional < repeat.Max; optional++) first = Add(Fork(Emit(repeat.Body, first, meter)));
        for (var required = repeat.Max is null ? 1 : 0; required < repeat.Min; required++) first = Emit(repeat.Body, first, meter);
        return first;

        Instruction Fork(int body) => repeat.IsGreedy ? new(null, body, exit) : new(null, exit, body);
    }

    int Add(Instruction instruction)
    {
        program.Add(instruction);
        return program.Count - 1;
    }

    static int LetterAt(string text, int at) =>
        at >= text.Length ? -1 : Rune.TryGetRuneAt(text, at, out var rune) ? rune.Value : Rune.ReplacementChar.Value;

    static int Width(int letter) => letter > char.MaxValue ? 2 : 1;

    sealed class Search(Pattern pattern, string text, Meter meter)
    {
        /// <summary>For each instruction, the last step that reached it.</summary>
        readonly int[] reached = new int[pattern.program.Count];
        readonly Stack<int> pending = new();
        readonly List<Thread> waiting = [], advanced = [];
        int step, sinceCheck;

        public (int Start, int End)? Find(int from)
        {
            (int, int)? match = null;
            advanced.Clear();
            for (var at = from; at <= text.Length && (match is null || advanced.Count > 0); at += Width(LetterAt(text, at)))
            {
                var letter = LetterAt(text, at);
                if (match is null) advanced.Add(new(pattern.entry, at));
                Expand(at == 0 ? -1 : text[at - 1], letter);
                foreach (var thread in waiting)
                {
                    if (thread.Instruction == Matched)
                    {
                        match = (thread.Start, at);
                        break; // the remaining threads are less preferred
                    }
                    var instruction = pattern.program[thread.Instruction];
                    var test = (PatternNode.Letter)instruction.Test!;
                    Count(test.Cost);
                    if (letter >= 0 && test.Matches(letter)) advanced.Add(thread with { Instruction = instruction.Next });
                }
            }
            return match;
        }

        /// <summary>Follows forks and boundaries, until each thread waits for a letter or has matched.</summary>
        void Expand(int before, int after)
        {
            step++;
            waiting.Clear();
            foreach (var thread in advanced)
                for (pending.Push(thread.Instruction); pending.TryPop(out var at);)
                {
                    if (reached[at] == step) continue;
                    reached[at] = step;
                    Count(1);
                    var (test, next, other) = pattern.program[at];
                    if (at == Matched || test is PatternNode.Letter)
                    {
                        waiting.Add(thread with { Instruction = at });
                        continue;
                    }
                    if (test is null) pending.Push(other);
                    if (test is not PatternNode.Boundary boundary || boundary.Holds(before, after)) pending.Push(next);
                }
            advanced.Clear();
        }

        void Count(int steps)
        {
            sinceCheck += steps;
            if (sinceCheck < StepsPerCheck) return;
            sinceCheck = 0;
            meter.Check();
        }
    }
}
