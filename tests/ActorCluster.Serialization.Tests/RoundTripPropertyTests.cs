using System.Text;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Typed;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Serialization.Tests;

/// <summary>Random values of random types survive. <c>PROPERTY_SEED</c> selects other types, and <c>ROUND_TRIP_TYPES</c> sets their number.</summary>
[Trait(Suite.Name, Suite.Full)]
public class RoundTripPropertyTests
{
    const int ValuesPerType = 8;

    static readonly int Seed = Sweep.Setting("PROPERTY_SEED", 1);
    static readonly int Types = Sweep.Size("ROUND_TRIP_TYPES", usual: 40, large: 400);

    /// <summary>The serializer reads the IL of accessors, which depends on the optimization level.</summary>
    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void Generated_values_survive_as_messages_states_and_table_items(OptimizationLevel level)
    {
        var random = new Random((2 * Seed) + (int)level);
        var source = new ShapeGenerator(random).Generate(Types);
        var compilation = Compiler.Create($"Shapes{level}", source, level);
        Assert.DoesNotContain(Compiler.Diagnose(compilation), diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning);
        var assembly = Compiler.Load(compilation);
        var earlier = new Dictionary<Type, Encoded>();
        for (var i = 0; i < Types * ValuesPerType; i++)
        {
            var type = assembly.GetType($"T{i / ValuesPerType}")!;
            var value = type.GetMethod("Make")!.Invoke(null, [random])!;
            var failure = Record.Exception(() => Survives(type, value)) ?? Record.Exception(() => MatchesCodecs(type, value, earlier));
            if (failure is null) continue;
            var declaration = source.Split('\n').First(line => line.Contains($" {type.Name} Make", StringComparison.Ordinal));
            Assert.Fail($"Seed {Seed}: {failure.GetBaseException().Message}\n{failure.Message}\n{declaration}\n{GraphDump.Of(value)}");
        }

        Assert.InRange(earlier.Count, Types / 20, Types);
    }

    /// <summary>Compares a plan with the codecs, and a plain value with the previous one of its type.</summary>
    static void MatchesCodecs(Type type, object value, Dictionary<Type, Encoded> earlier)
    {
        var encoded = Trip.States.Encode(type, value);
        if (encoded.Copy is not { Plan: { } plan, Value: var copy }) return;
        PlanTests.AssertMatchesCodecs(encoded);
        if (earlier.GetValueOrDefault(type) is { } previous)
            Assert.Equal(previous.StoredMembers().SequenceEqual(encoded.StoredMembers()), plan.SameRoot(previous.Value, copy, new()));
        earlier[type] = encoded;
    }

    static void Survives(Type type, object value)
    {
        var expected = GraphDump.Of(value);
        foreach (var serializer in new[] { GrainJsonAttribute.SerializerOf(null), Trip.States })
        {
            // Encode does not verify, so only the independent comparison judges the copy.
            var json = serializer.Encode(type, value).Json;
            var actual = GraphDump.Of(serializer.Read(type, json));
            Assert.True(expected == actual, $"{Encoding.UTF8.GetString(json)}\n{actual}");
            serializer.Write(type, value);
        }

        var item = (Item)typeof(ItemMapper).GetMethod(nameof(ItemMapper.ToItem))!.MakeGenericMethod(type).Invoke(ItemMapper.Default, [value])!;
        Assert.Equal(expected, GraphDump.Of(
            typeof(ItemMapper).GetMethod(nameof(ItemMapper.ToObject))!.MakeGenericMethod(type).Invoke(ItemMapper.Default, [item])));
    }
}
