using System.Runtime.CompilerServices;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A union keeps its case. <see cref="Either{TFirst, TSecond}"/> is what the compiler generates for a union declaration.</summary>
public sealed class UnionTests
{
    [Fact]
    public void Every_case_survives()
    {
        Survives<List<Either<Card, Cash>>>([new(new Card("1", 5)), new(new Cash(5)), default]);
        Survives(new Holder<Either<int, long>?>(new(5L)));
        Survives(new Either<string, List<Cash>>([new Cash(1)]));
        Survives(new Either<int, Either<Card, Cash>>(new Either<Card, Cash>(new Cash(2))));
    }

    [Fact]
    public void A_caller_names_the_case_unless_only_one_fits()
    {
        Assert.Equal(new Card("1", 5), GrainFormat.ParseJson<Either<Card, Cash>>("""{"Number":"1","Amount":5}""").Value);
        Assert.Equal(new Cash(5), GrainFormat.ParseJson<Either<Card, Cash>>("""{"~type":"Cash","Amount":5}""").Value);
        Assert.Equal("a", Read<Either<int, string>>("\"a\"").Value);
        Assert.Matches("Card, Cash.*~type", Assert.Throws<InvalidDataException>(() => Read<Either<Card, Cash>>("""{"Amount":5}""")).Message);
    }

    [Fact]
    public void A_case_of_a_newer_version_is_not_read_as_another()
    {
        var json = Json(new Either<Card, Cash>(new Cash(5)));
        Assert.IsType<NotDeployedException>(Assert.Throws<InvalidDataException>(() => Read<Either<Card, int>>(json)).GetBaseException());
    }

    [Fact]
    public void A_case_keeps_the_properties_of_a_newer_version()
    {
        const string Stored = """{"Value":{"Amount":5,"Tip":1},"Value~notes":{"":{"case":"Cash"}}}""";
        Assert.Equal(Stored, Change<Holder<Either<Card, Cash>>>(Stored, state => state));
    }

    [Fact]
    public void A_union_that_a_release_has_stored_as_a_struct_is_read() =>
        Assert.Equal(5, ReadState<Either<int, string>>("""{"Value":5,"Value~notes":{"":{"type":"Int32"}}}""").Value);

    sealed record Card(string Number, int Amount);

    sealed record Cash(int Amount);

    [Union]
    readonly struct Either<TFirst, TSecond>
    {
        public Either(TFirst value) => Value = value;

        public Either(TSecond value) => Value = value;

        public object? Value { get; }
    }
}
