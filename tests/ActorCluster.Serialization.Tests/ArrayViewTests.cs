using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A view of an array is read back as an array of its own, so a state in which it shares elements with another member is rejected.</summary>
public sealed class ArrayViewTests
{
    static readonly byte[] Bytes = [1, 2, 3, 4];
    static readonly int[] Numbers = [1, 2, 3, 4];

    [Fact]
    public void A_view_that_shares_its_elements_is_rejected()
    {
        Assert.Equal(["View"], RejectedIn(new Pair<byte[], Memory<byte>>(Bytes, Bytes.AsMemory(1))));
        Assert.Equal(["Whole"], RejectedIn(new Pair<ReadOnlyMemory<byte>, byte[]>(Bytes, Bytes)));
        Assert.Equal(["View"], RejectedIn(new Pair<int[], ArraySegment<int>>(Numbers, new(Numbers, 1, 2))));
        Assert.Equal(["View"], RejectedIn(new Pair<int[], IList<int>>(Numbers, new ArraySegment<int>(Numbers, 1, 2))));
        Assert.Equal(["View"], RejectedIn(new Pair<Memory<int>, List<Memory<int>>>(Numbers, [Numbers.AsMemory(3)])));
    }

    [Fact]
    public void A_view_whose_elements_cannot_change_through_another_member_is_not_rejected()
    {
        Assert.Empty(RejectedIn(new Pair<byte[], Memory<byte>>([1, 2], Bytes)));
        Assert.Empty(RejectedIn(new Pair<byte[], Memory<byte>>(Bytes, Bytes.AsMemory(4))));
        Assert.Empty(RejectedIn(new Pair<Memory<int>, Memory<int>>(Numbers.AsMemory(0, 2), Numbers.AsMemory(2))));
        Assert.Empty(RejectedIn(new Pair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(Bytes, Bytes)));
    }

    /// <summary>Returns the member that the error names, if there is an error.</summary>
    static List<string> RejectedIn<T>(T state) => Record.Exception(() => States.Write(typeof(T), state)) is { } error
        ? [Assert.IsType<NotSupportedException>(error).Message.Split(' ')[2]]
        : [];

    public sealed record Pair<TWhole, TView>(TWhole Whole, TView View);
}
