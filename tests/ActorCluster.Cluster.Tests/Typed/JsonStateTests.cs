using System.Text.Json.Serialization;
using ActorCluster.Grains;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>Grains whose state is JSON, turn by turn.</summary>
public class JsonStateTests
{
    [Fact]
    public void An_unchanged_grain_has_no_state_to_commit()
    {
        var turns = Turns(new Shelf(), ByteString.Empty);
        Assert.Null(Run(turns, "look").NewState);
        Assert.Equal("""{"Books":1,"Place":"left"}""", Run(turns, "put").NewState!.ToStringUtf8());
    }

    [Fact]
    public void State_from_an_older_class_is_equivalent_and_a_read_does_not_rewrite_it()
    {
        var turns = Turns(new Shelf(), ByteString.CopyFromUtf8("""{"Books":4,"Gone":true}"""));
        Assert.Null(Run(turns, "look").NewState);
        Assert.Equal("""{"Books":5,"Place":"left","Gone":true}""", Run(turns, "put").NewState!.ToStringUtf8());
    }

    [Fact]
    public void Data_that_does_not_match_the_state_class_is_reported() =>
        Assert.StartsWith("shelf/1: Cannot deserialize ShelfState", Assert.Throws<InvalidDataException>(
            () => Turns(new Shelf(), ByteString.CopyFromUtf8("[1]"))).Message, StringComparison.Ordinal);

    [Fact]
    public void A_generated_context_writes_the_state() =>
        Assert.Equal("""{"books":1,"place":"left"}""", Run(Turns(new CamelShelf(), ByteString.Empty), "put").NewState!.ToStringUtf8());

    static GrainTurns Turns(ReplicatedGrain grain, ByteString state) =>
        new(grain, "shelf", "1", new Epoch(1, 1, 1), new StoredGrain(state, new Epoch(1, 1, 0), 1));

    static TurnResult Run(GrainTurns turns, string method)
    {
        var (request, failure) = turns.Read(new GrainCall { MessageType = method });
        Assert.Null(failure);
        var result = turns.Run(request!, DateTimeOffset.UnixEpoch);
        Assert.Null(result.Failure);
        return result;
    }
}

public sealed record ShelfState
{
    public int Books { get; set; }

    public string Place { get; init; } = "left";
}

/// <summary>A grain base class with synchronous methods, like one generated from a service.</summary>
public class ShelfBase : Grain<ShelfState>
{
    static readonly GrainFormat<Empty> Nothing = GrainFormat.Protobuf<Empty>();

    protected virtual Empty Look(Empty message) => throw new NotSupportedException();

    protected virtual Empty Put(Empty message) => throw new NotSupportedException();

    protected override void AddMethods(GrainMethods methods)
    {
        methods.Add(
            new GrainMethod<Empty, Empty>("look", Nothing, Nothing),
            "Look",
            static (ShelfBase shelf, Empty message) => shelf.Look(message),
            static (shelf, message, _) => Task.FromResult(message));
        methods.Add(
            new GrainMethod<Empty, Empty>("put", Nothing, Nothing),
            "Put",
            static (ShelfBase shelf, Empty message) => shelf.Put(message),
            static (shelf, message, _) => Task.FromResult(message));
    }
}

public class Shelf : ShelfBase
{
    protected override Empty Look(Empty message)
    {
        Assert.Equal("left", State.Place);
        return message;
    }

    protected override Empty Put(Empty message)
    {
        State = State with { Books = State.Books + 1 };
        return message;
    }
}

[GrainJson(typeof(ShelfJson))]
public sealed class CamelShelf : Shelf;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ShelfState))]
sealed partial class ShelfJson : JsonSerializerContext;
