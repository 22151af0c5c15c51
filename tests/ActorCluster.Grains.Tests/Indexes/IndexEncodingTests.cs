using ActorCluster.Indexes;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Indexes;

public sealed class IndexEncodingTests
{
    static readonly DateTimeOffset Noon = new(2027, 1, 1, 12, 0, 0, TimeSpan.Zero);

    static readonly Dictionary<GrainIndexType, object[]> Ascending = new()
    {
        [GrainIndexType.Text] = ["", "\0", "\0\0", "A", 'a', "a\0", "ab", "\u007f", "é", "😀", "\uffff"],
        [GrainIndexType.Boolean] = [false, true],
        [GrainIndexType.Integer] = [long.MinValue, -256, (sbyte)-1, 0, DayOfWeek.Monday, (byte)255, 256u, long.MaxValue, ulong.MaxValue],
        [GrainIndexType.Float] = [double.NaN, float.NegativeInfinity, -1.5, -double.Epsilon, 0.0, double.Epsilon, 0.1f, 2, double.PositiveInfinity],
        [GrainIndexType.Decimal] = [decimal.MinValue, -1.5m, -1.25m, -1, -1e-28m, 0m, 1e-28m, 1 - 1e-28m, 1m, 1 + 1e-28m, 10m, decimal.MaxValue],
        [GrainIndexType.Guid] = [Guid.Empty, new Guid(255, 0, 0, new byte[8]), new Guid(256, 0, 0, new byte[8]), Guid.AllBitsSet],
        [GrainIndexType.Time] = [DateTime.MinValue, Noon.ToOffset(TimeSpan.FromHours(9)), Noon.AddTicks(1).ToTimestamp(), DateTimeOffset.MaxValue],
        [GrainIndexType.Date] = [DateOnly.MinValue, new DateOnly(2027, 1, 1), DateOnly.MaxValue],
        [GrainIndexType.Duration] = [TimeSpan.MinValue, TimeSpan.Zero, new Duration { Seconds = 1 }, new TimeOnly(12, 0), TimeSpan.MaxValue],
    };

    [Fact]
    public void Values_sort_in_their_order_whatever_follows_them() => Assert.All(System.Enum.GetValues<GrainIndexType>(), type =>
    {
        var encoded = Ascending[type].Prepend(null).Select(value => IndexEncoding.Encode(type, value)).ToArray();
        Assert.All(encoded.Zip(encoded.Skip(1)), pair => Assert.True(IndexEncoding.After(pair.First).AsSpan().SequenceCompareTo(pair.Second) < 0));
        Assert.Single(encoded, value => value.AsSpan().SequenceCompareTo(IndexEncoding.NotNull) < 0);
    });

    [Fact]
    public void Equal_values_have_one_encoding()
    {
        (string Text, object Value)[] cases =
        [
            ("0", -0.0), ("0.1", 0.1f), ("1.5", 1.500m), ("monday", DayOfWeek.Monday), ("18446744073709551615", ulong.MaxValue),
            ("2027-01-01T12:00:00", Noon), ("2027-01-01T14:00:00+02:00", Noon.LocalDateTime), ("1.00:00:00", TimeSpan.FromDays(1)),
        ];
        Assert.All(cases, one =>
        {
            var column = new GrainIndexColumn { Type = IndexEncoding.TypeOf(one.Value.GetType())!.Value };
            column.Members.Add(new GrainIndexEnumMember { Name = "Monday", Number = 1 });
            Assert.True(IndexEncoding.TryParse(column, one.Text, out var parsed));
            Assert.Equal(IndexEncoding.Encode(column.Type, one.Value), parsed);
            Assert.False(IndexEncoding.TryParse(column, "soon", out _));
        });
    }

    [Theory]
    [InlineData("aé", "0262C4AA00")]
    [InlineData(-2, "01FFFFFFFFFFFFFFFE")]
    [InlineData(1.0, "023FF0000000000000")]
    [InlineData(true, "0201")]
    public void The_stored_encoding_never_changes(object value, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(IndexEncoding.Encode(IndexEncoding.TypeOf(value.GetType())!.Value, value)));
}
