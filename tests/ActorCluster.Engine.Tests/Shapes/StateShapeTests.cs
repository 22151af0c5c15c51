using ActorCluster.Grains;
using ActorCluster.Serialization.Tests;
using ActorCluster.Simulation.Grains;
using Google.Protobuf.WellKnownTypes;
using Microsoft.CodeAnalysis;
using Type = System.Type;

namespace ActorCluster.Engine.Tests.Shapes;

/// <summary>
/// Each turn begins with exactly the state that the last acknowledged turn left, whatever its type looks like. <c>PROPERTY_SEED</c> selects other
/// types, and <c>STATE_SHAPES</c> sets their number.
/// </summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class StateShapeTests
{
    const int TurnsPerShape = 16;

    static readonly int Seed = Sweep.Setting("PROPERTY_SEED", 1);
    static readonly int Shapes = Sweep.Size("STATE_SHAPES", usual: 80, large: 1_000);

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void A_turn_begins_with_the_state_that_the_last_one_left(OptimizationLevel level)
    {
        var random = new Random((2 * Seed) + (int)level);
        var source = new StateShapes(random).Generate(Shapes);
        var compilation = Compiler.Create($"States{level}", source, level);
        var reported = Compiler.Diagnose(compilation)
            .Where(diagnostic => diagnostic.Id == "ACTOR012")
            .Select(warning => warning.Properties["Member"]!);
        var oracle = new FieldOracle(reported.ToHashSet());
        var assembly = Compiler.Load(compilation);
        var losses = new List<string>();
        var rejections = 0;
        for (var i = 0; i < Shapes; i++)
        {
            if (FindLoss(assembly.GetType($"S{i}")!, oracle, random, ref rejections) is not { } loss) continue;
            var declarations = source.Split('\n').Where(line => line.Split(' ').Any(word => word.Split('N')[0] == $"S{i}"));
            losses.Add($"{loss}\n{string.Join('\n', declarations.SkipLast(1))}");
        }

        Assert.True(losses.Count == 0, $"Seed {Seed}: {losses.Count} of {Shapes} shapes lose data.\n\n{string.Join("\n\n", losses)}");
        Assert.InRange(rejections, 0, Shapes * TurnsPerShape / 20);
    }

    static string? FindLoss(Type shape, FieldOracle oracle, Random random, ref int rejections)
    {
        Action<object> script = _ => { };
        Action<object> run = state => script(state);
        using var test = new GrainTest(_ => (ReplicatedGrain)Activator.CreateInstance(typeof(ScriptedGrain<>).MakeGenericType(shape), run)!, "shape");
        string? acknowledged = null;
        for (var turn = 0; turn < TurnsPerShape; turn++)
        {
            // The first turns only read, so that the state is still that of the initializers.
            var changes = turn < 4 ? 0 : random.Next(4);
            var throws = turn >= 4 && random.Next(4) == 0;
            var (before, after) = ("", "");
            script = state =>
            {
                before = oracle.Describe(state);
                for (var i = 0; i < changes; i++) oracle.Change(state, random);
                after = oracle.Describe(state);
                if (throws) throw new InvalidOperationException("This turn fails after its changes.");
            };
            var error = Record.Exception(() => test.Call<Empty>(new Empty()));
            if (acknowledged is not null && before != acknowledged) return $"Turn {turn} begins with\n  {before}\ninstead of\n  {acknowledged}";
            if (error is null) acknowledged = after;
            else if (!throws)
            {
                Assert.Matches($@"{shape.Name}\.\w+.* does not survive serialization", error.Message);
                rejections++;
            }

            if (random.Next(3) == 0) test.Restart();
        }

        return null;
    }

    sealed class ScriptedGrain<TState> : Grain<TState>
        where TState : class, new()
    {
        public ScriptedGrain(Action<object> script) => On<Empty>(_ => script(State));
    }
}
