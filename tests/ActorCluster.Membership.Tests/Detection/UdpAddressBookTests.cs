using System.Net;
using System.Net.Sockets;

namespace ActorCluster.Membership.Tests;

public class UdpAddressBookTests
{
    [Fact]
    public void The_addresses_of_a_name_are_tried_in_turn_until_one_responds()
    {
        IPAddress[] addresses = [IPAddress.Parse("192.0.2.1"), IPAddress.Parse("192.0.2.2"), IPAddress.Parse("192.0.2.3")];
        var book = new UdpAddressBook(AddressFamily.InterNetwork);
        Assert.Null(book.Find("n2:4050"));
        var tried = new List<IPAddress>();
        for (var lookup = 0; lookup < 5; lookup++)
        {
            book.Learn("n2", addresses, responding: [addresses[2]]);
            tried.Add(book.Find("n2:4050")!.Address);
        }

        Assert.Equal([addresses[0], addresses[1], addresses[2], addresses[2], addresses[2]], tried);
    }
}
