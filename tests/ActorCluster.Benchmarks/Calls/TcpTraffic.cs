using System.Globalization;
using System.Runtime.InteropServices;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>Reads the Linux kernel's counters for this process's TCP connections, so that the measured code needs no counters of its own.</summary>
static class TcpTraffic
{
    const int ProtocolTcp = 6;
    const int OptionTcpInfo = 11;

    /// <summary>The offset of <c>tcpi_bytes_acked</c> in <c>struct tcp_info</c>.</summary>
    const int BytesAckedOffset = 120;

    /// <summary>Returns the payload bytes that the open connections have delivered.</summary>
    public static long SentBytes() => Sum(BytesAckedOffset);

    /// <summary>Returns the payload bytes that the open connections have received. That is the next field, <c>tcpi_bytes_received</c>.</summary>
    public static long ReceivedBytes() => Sum(BytesAckedOffset + sizeof(long));

    static long Sum(int offset)
    {
        var info = new byte[offset + sizeof(long)];
        var sum = 0L;
        foreach (var path in Directory.GetFileSystemEntries("/proc/self/fd"))
        {
            var descriptor = int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
            var length = info.Length;
            var isTcp = GetSocketOption(descriptor, ProtocolTcp, OptionTcpInfo, info, ref length) == 0;
            if (isTcp) sum += BitConverter.ToInt64(info, offset);
        }

        return sum;
    }

    [DllImport("libc", EntryPoint = "getsockopt")]
    static extern int GetSocketOption(int socket, int level, int option, [Out] byte[] value, ref int length);
}
