package main

import (
	"context"
	"io"
	"math"
	"net"
	"net/http"
	"os"

	"github.com/grpc-ecosystem/grpc-gateway/v2/runtime"
	etcdgateway "go.etcd.io/etcd/api/v3/etcdserverpb/gw"
	electiongateway "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb/gw"
	lockgateway "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb/gw"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protojson"
)

// bridge lets a test send the same JSON requests to a server's gateway and to its gRPC services.
// It prints its port and runs until its input ends.
func bridge() {
	connection := must(grpc.NewClient(servers()[0],
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32))))
	mux := runtime.NewServeMux(runtime.WithMarshalerOption(runtime.MIMEWildcard, &runtime.JSONPb{
		MarshalOptions:   protojson.MarshalOptions{UseProtoNames: true},
		UnmarshalOptions: protojson.UnmarshalOptions{DiscardUnknown: true},
	}))
	for _, register := range []func(context.Context, *runtime.ServeMux, *grpc.ClientConn) error{
		etcdgateway.RegisterKVHandler,
		etcdgateway.RegisterWatchHandler,
		etcdgateway.RegisterLeaseHandler,
		etcdgateway.RegisterClusterHandler,
		etcdgateway.RegisterMaintenanceHandler,
		etcdgateway.RegisterAuthHandler,
		lockgateway.RegisterLockHandler,
		electiongateway.RegisterElectionHandler,
	} {
		check(register(context.Background(), mux, connection))
	}

	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	report(map[string]any{"port": listener.Addr().(*net.TCPAddr).Port})
	go func() {
		check(http.Serve(listener, http.HandlerFunc(func(writer http.ResponseWriter, request *http.Request) {
			// A chunked request is a stream whose later messages depend on earlier responses.
			if request.ContentLength < 0 {
				check(http.NewResponseController(writer).EnableFullDuplex())
			}
			mux.ServeHTTP(writer, request)
		})))
	}()
	must(io.Copy(io.Discard, os.Stdin))
}
