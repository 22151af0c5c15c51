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
            ("24:00", TimeSpan.FromDays(1)),
            ("24:00:00", TimeSpan.FromDays(1)), ("-100:30:00.5", -new TimeSpan(0, 100, 30, 0, 500)), ("90s", TimeSpan.FromSeconds(90)),
            ("0", TimeSpan.Zero), ("12:30", new TimeOnly(12, 30)), ("1:02:03:04", new TimeSpan(1, 2, 3, 4)),
            ($"{TimeSpan.MinValue}", TimeSpan.MinValue), ("2027/02/03", new DateOnly(2027, 2, 3)), ("3 Feb 2027", new DateOnly(2027, 2, 3)),
            ("Fri, 01 Jan 2027 12:00:00 GMT", Noon),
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
    [InlineData(GrainIndexType.Date, "03.02.2027")]
    [InlineData(GrainIndexType.Date, "03/02/27")]
    [InlineData(GrainIndexType.Date, "Feb 3")]
    [InlineData(GrainIndexType.Date, "Feb 2027")]
    [InlineData(GrainIndexType.Date, "2027-02")]
    [InlineData(GrainIndexType.Date, "2027-02-03T12:00:00")]
    [InlineData(GrainIndexType.Time, "03-02-2027 12:00 GMT")]
    [InlineData(GrainIndexType.Time, "Feb 3 12:00 +0100")]
    [InlineData(GrainIndexType.Time, "12:00")]
    [InlineData(GrainIndexType.Time, "1.5")]
    [InlineData(GrainIndexType.Duration, "30")]
    [InlineData(GrainIndexType.Duration, "999999999:00:00")]
    [InlineData(GrainIndexType.Duration, "24:60:00")]
    internal void A_text_whose_meaning_would_be_guessed_is_rejected(GrainIndexType type, string text) =>
        Assert.False(IndexEncoding.TryParse(new GrainIndexColumn { Type = type }, text, out _));

    [Theory]
    [InlineData("aé", "0262C4AA00")]
    [InlineData(-2, "01FFFFFFFFFFFFFFFE")]
    [InlineData(1.0, "023FF0000000000000")]
    [InlineData(true, "0201")]
    public void The_stored_encoding_never_changes(object value, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(IndexEncoding.Encode(IndexEncoding.TypeOf(value.GetType())!.Value, value)));
}
