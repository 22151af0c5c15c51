namespace ActorCluster.Engine.Tests.Model;

/// <summary>A program that violates the rules, with the seed that it was generated or shrunk from.</summary>
sealed record Counterexample(ulong Seed, Step Program, string Violation, Conditions Conditions)
{
    /// <summary>Gets the first words of the violation, which name the check that failed.</summary>
    public string Symptom => string.Concat(Violation.TakeWhile(letter => letter == ' ' || char.IsLower(letter)));

    public override string ToString() => $"Seed {Seed}: {Violation}\n{Program.Print()}";
}

/// <summary>Greedily removes steps and features from a program for as long as it fails the same check.</summary>
static class ProgramShrinker
{
    const int CandidatesPerCluster = 12;

    public static Counterexample Shrink(Counterexample failure)
    {
        while (FindSimpler(failure) is { } simpler) failure = simpler;
        return failure;
    }

    static Counterexample? FindSimpler(Counterexample failure)
    {
        var candidates = Simplify(failure.Program)
            .OrderBy(program => program.Flatten().Count())
            .Where(program => failure.Conditions.FindUnspecified(program) is null);
        foreach (var chunk in candidates.Chunk(CandidatesPerCluster))
        {
            // A failure can depend on the schedule, so each candidate runs twice.
            Step[] programs = [.. chunk.SelectMany(program => Enumerable.Repeat(program, 2))];
            foreach (var (program, violation) in programs.Zip(ProgramRunner.Check(failure.Seed, programs, failure.Conditions)))
            {
                if (violation?.StartsWith(failure.Symptom, StringComparison.Ordinal) == true)
                    return failure with { Program = program, Violation = violation };
            }
        }

        return null;
    }

    static IEnumerable<Step> Simplify(Step program)
    {
        foreach (var step in program.Flatten().Skip(1))
        {
            yield return program.Replace(step);
            if (step.Body.Length > 0) yield return program.Replace(step, step.Body);
            if (step.Op == Op.Call && !program.Body.Contains(step)) yield return program with { Body = [step] };
            if (step.Op is Op.Update or Op.Mutate) yield return program.Replace(step, [.. step.Body, step with { Op = Op.Write, Body = [] }]);
            if (step.Op == Op.InvalidCall) yield return program.Replace(step, step with { Op = Op.Throw });
            if (step.Method != Method.Plain) yield return program.Replace(step, step with { Method = Method.Plain });
            if (step.Origin != Origin.Await) yield return program.Replace(step, step with { Origin = Origin.Await });
            if (step.Argument != Argument.None) yield return program.Replace(step, step with { Argument = Argument.None });
            if (step.BusyMs > 0) yield return program.Replace(step, step with { BusyMs = 0 });
        }

        if (program.Flatten().Any(step => step.Store == Store.Rows)) yield return program.Map(step => step with { Store = Store.State });
        foreach (var grain in program.Targets())
        {
            if (grain.Form != Form.Json) yield return program.Retarget(grain, grain with { Form = Form.Json });
            if (grain.IsLarge) yield return program.Retarget(grain, grain with { IsLarge = false });
        }
    }
}
