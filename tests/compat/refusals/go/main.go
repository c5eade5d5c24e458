// Runs the commands of refusals.py with go-zookeeper.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
)

var (
	conn   *zk.Conn
	events atomic.Int32
	codes  = map[error]int{
		nil: 0, zk.ErrConnectionClosed: -4, zk.ErrNoServer: -4, zk.ErrBadArguments: -8, zk.ErrNoNode: -101,
		zk.ErrInvalidACL: -114, zk.ErrAuthFailed: -115,
	}
)

func codeOf(err error) int {
	code, isKnown := codes[err]
	if !isKnown {
		if _, unparsed := fmt.Sscanf(err.Error(), "unknown error: %d", &code); unparsed != nil {
			log.Print(err) // of the socket
			return codes[zk.ErrConnectionClosed]
		}
	}
	return code
}

func create(isMulti bool, path string, numbers [4]int32) error {
	value, flags, acl := make([]byte, numbers[0]), numbers[1], zk.AuthACL(zk.PermAll)
	if numbers[2] > 0 {
		acl = nil
	}
	for i := int32(0); i < numbers[2]; i++ {
		acl = append(acl, zk.WorldACL(zk.PermAll-i)...)
	}
	if !isMulti {
		_, err := conn.Create(path, value, flags, acl)
		return err
	}
	var operations []interface{}
	for i := int32(0); i < numbers[3]; i++ {
		operations = append(operations, &zk.CreateRequest{Path: fmt.Sprint(path, i), Data: value, Acl: acl, Flags: flags})
	}
	_, err := conn.Multi(operations...)
	return err
}

func exists(path string, watches bool) (err error) {
	found := false
	if watches {
		found, _, _, err = conn.ExistsW(path)
	} else {
		found, _, err = conn.Exists(path)
	}
	if err == nil && !found {
		return zk.ErrNoNode
	}
	return err
}

func countEvent(event zk.Event) {
	if event.Type == zk.EventNodeCreated {
		events.Add(1)
	}
}

func run(command, text string, numbers [4]int32) int {
	var err error
	switch command {
	case "connect":
		events.Store(0)
		conn, _, err = zk.Connect([]string{text}, 40*time.Second, zk.WithEventCallback(countEvent))
	case "close":
		conn.Close()
	case "events":
		return int(events.Load())
	case "auth":
		log.Print("auth: ", conn.AddAuth("digest", []byte(text)))
	case "exists":
		err = exists(text, numbers[0] != 0)
	case "delete":
		err = conn.Delete(text, -1)
	case "children":
		_, _, err = conn.Children(text)
	default:
		err = create(command == "multi", text, numbers)
	}
	return codeOf(err)
}

func main() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var command, text string
		var numbers [4]int32
		if _, err := fmt.Sscan(input.Text(), &command, &text, &numbers[0], &numbers[1], &numbers[2], &numbers[3]); err != nil {
			log.Fatal(err)
		}
		fmt.Println(run(command, text, numbers))
	}
}
