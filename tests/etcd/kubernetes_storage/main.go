// kubernetes-storage runs kube-apiserver's storage layer against one etcd endpoint. It creates objects, and then lists, watches,
// updates and deletes them while other clients have stopped reading large responses. It panics at the first wrong result.
package main

import (
	"context"
	"flag"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/watch"
	examplev1 "k8s.io/apiserver/pkg/apis/example/v1"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/etcd3"
	"k8s.io/apiserver/pkg/storage/feature"
	"k8s.io/apiserver/pkg/storage/value/encrypt/identity"
)

const (
	objectCount = 400
	objectBytes = 60000
	pageSize    = 5
	directory   = "/pods/shop/"
)

var (
	endpoint       = flag.String("endpoint", "", "HOST:PORT")
	stalledReaders = flag.Int("stalled-readers", 0, "the number of clients that request all objects and read nothing")
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func require(condition bool, format string, arguments ...any) {
	if !condition {
		panic(fmt.Sprintf(format, arguments...))
	}
}

func nameOf(number int) string { return fmt.Sprintf("pod-%04d", number) }

func openStore() storage.Interface {
	scheme := runtime.NewScheme()
	check(examplev1.AddToScheme(scheme))
	codecs := serializer.NewCodecFactory(scheme)
	version := examplev1.SchemeGroupVersion
	codec := codecs.CodecForVersions(codecs.LegacyCodec(version), codecs.UniversalDeserializer(), version, version)
	client := must(kubernetes.New(clientv3.Config{Endpoints: []string{*endpoint}}))
	versioner := storage.APIObjectVersioner{}
	return must(etcd3.New(client, nil, codec,
		func() runtime.Object { return &examplev1.Pod{} }, func() runtime.Object { return &examplev1.PodList{} },
		nil, "/registry", "/pods", schema.GroupResource{Resource: "pods"}, identity.NewEncryptCheckTransformer(),
		etcd3.NewDefaultLeaseManagerConfig(), etcd3.NewDefaultDecoder(codec, versioner), versioner))
}

// createObjects returns the version of the last object.
func createObjects(ctx context.Context, store storage.Interface) string {
	var created examplev1.Pod
	for number := range objectCount {
		annotations := map[string]string{"padding": strings.Repeat("x", objectBytes)}
		pod := examplev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: nameOf(number), Annotations: annotations}}
		check(store.Create(ctx, directory+pod.Name, &pod, &created, 0))
	}
	return created.ResourceVersion
}

// stallReader returns when the response has begun. A fixed window keeps gRPC from buffering the rest.
func stallReader(ctx context.Context) {
	connection := must(grpc.NewClient(*endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64<<10)))
	everything := &pb.RangeRequest{Key: []byte("/registry/"), RangeEnd: []byte("/registry0")}
	must(must(pb.NewKVClient(connection).RangeStream(ctx, everything)).Header())
}

func listPage(ctx context.Context, store storage.Interface, limit int64, token string) (page examplev1.PodList) {
	predicate := storage.Everything
	predicate.Limit, predicate.Continue = limit, token
	check(store.GetList(ctx, directory, storage.ListOptions{Recursive: true, Predicate: predicate}, &page))
	return page
}

func checkList(ctx context.Context, store storage.Interface, limit int64, version string) {
	listed, token := 0, ""
	for {
		page := listPage(ctx, store, limit, token)
		require(page.ResourceVersion == version, "a page has version %s instead of %s", page.ResourceVersion, version)
		for _, pod := range page.Items {
			require(pod.Name == nameOf(listed), "object %d is %s", listed, pod.Name)
			listed++
		}
		if token = page.Continue; token == "" {
			break
		}
		remaining := page.RemainingItemCount
		require(remaining != nil && *remaining == int64(objectCount-listed), "the remaining count after %d objects is wrong", listed)
	}
	require(listed == objectCount, "the list has %d objects", listed)
}

func expectEvent(watcher watch.Interface, kind watch.EventType, name string) {
	event := <-watcher.ResultChan()
	pod, isPod := event.Object.(*examplev1.Pod)
	require(isPod && event.Type == kind && pod.Name == name, "expected %s %s, got %.300v", kind, name, fmt.Sprint(event))
}

// A watch without a version first streams the existing objects, as the watch cache does at its start.
func checkWatch(ctx context.Context, store storage.Interface) {
	watcher := must(store.Watch(ctx, directory, storage.ListOptions{Recursive: true, Predicate: storage.Everything}))
	defer watcher.Stop()
	for number := range objectCount {
		expectEvent(watcher, watch.Added, nameOf(number))
	}
	label := storage.SimpleUpdate(func(object runtime.Object) (runtime.Object, error) {
		object.(*examplev1.Pod).Labels = map[string]string{"updated": "yes"}
		return object, nil
	})
	name := nameOf(0)
	check(store.GuaranteedUpdate(ctx, directory+name, &examplev1.Pod{}, false, nil, label, nil))
	expectEvent(watcher, watch.Modified, name)
	check(store.Delete(ctx, directory+name, &examplev1.Pod{}, nil, storage.ValidateAllObjectFunc, nil, storage.DeleteOptions{}))
	expectEvent(watcher, watch.Deleted, name)
}

func main() {
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), 4*time.Minute)
	defer cancel()
	store := openStore()
	version := createObjects(ctx, store)
	for range *stalledReaders {
		stallReader(ctx)
	}
	checkList(ctx, store, pageSize, version)
	checkList(ctx, store, 0, version)
	checkWatch(ctx, store)
	require(feature.DefaultFeatureSupportChecker.Supports(storage.RangeStream), "the store has fallen back to Range")
	fmt.Println("ok")
}
